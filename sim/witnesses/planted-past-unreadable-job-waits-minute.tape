# plimsoll-sim tape 2
# mutant planted-past-unreadable-job-waits-minute
# P22 after step 146
# after 60 s the queue by key of orders still owes offset 5
plan, idle anchor ms: 5000
plan, topic 0, compacts: yes
action 2, request: publish
action 2, messages: 4
action 2, key: rare
action 2, bytes: 200
action 2, key #2: foobar
action 2, key #4: foobar
action 6, request: work on jobs
action 6, queue: ByKey
action 7, request: publish
action 15, request: publish
action 15, messages: 2
action 15, key: foobar
action 15, tombstone: yes
action 15, bytes: 30
action 16, incident: io error
action 16, at: Read
action 23, request: work on jobs
action 23, queue: ByKey
