# plimsoll-sim tape 2
# P12 after step 22
# a group has fetched from orders#1, and is not stored there
plan, an object store: yes
plan, topic 0, partitions: 2
action 43, request: consume in order
action 43, client: topics-1
action 88, request: pause
action 108, request: consume in order
action 108, client: topics-1
action 108, step: delete
action 108, pause: Effects(2)
action 109, incident: kill
action 109, at a later effect: yes
action 109, after so many: 5
action 126, request: work on jobs
action 128, request: consume in order
action 128, client: topics-1
