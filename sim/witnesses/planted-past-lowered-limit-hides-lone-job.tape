# plimsoll-sim tape 2
# mutant planted-past-lowered-limit-hides-lone-job
# P15 after step 28
# the queue shared of orders makes delivery 2 of offset 8, the last one, together with other jobs
plan, directories: 2
plan, fetch bytes: 300
plan, topics: 2
plan, topic 1, record rule: Some(LogAppendTime)
action 11, request: share
action 23, request: transact
action 23, client: redis-1
action 23, topic: 1
action 23, topic #2: 1
action 23, key #2: foobar
action 23, bytes #2: 30
action 26, request: publish
action 26, messages: 4
action 26, key #2: foobar
action 52, request: transact
action 52, topic #2: 1
action 52, key #2: foobar
action 52, bytes #2: 30
action 53, request: share
action 59, request: transact
action 59, messages: 4
action 59, bytes #2: 30
action 59, bytes #3: 200
action 59, pause: Milliseconds(4)
action 60, request: set a record rule
action 60, topic: 1
action 60, pause: Effects(2)
action 61, incident: disconnect
action 73, request: share
action 73, client: kafka-2
action 73, most: 3
action 88, request: share
action 88, most: 3
action 94, request: share
action 94, step: reopen
action 94, most: 3
action 113, request: share
action 113, step: acknowledge
action 113, result: release
action 116, request: share
action 116, step: configure
action 121, request: share
action 121, one partition: yes
action 121, most: 1
action 128, request: consume a partition
action 128, pause: Milliseconds(1200)
action 131, request: share
