# plimsoll-sim tape 2
# mutant planted-past-far-copy-heals-in-part
# P8 after step 81
# nothing is damaged, and a start fails: Halted("topic orders: below-group")
plan, directories: 3
plan, copies needed: All
plan, segment bytes: 2048
plan, commit log bytes: 6000
plan, space ahead: 512
plan, thresholds divided by: 1
action 1, request: publish
action 1, client: kafka-3
action 2, request: work on jobs
action 2, queue: ByKey
action 3, request: work on jobs
action 4, request: consume as a member
action 4, client: kafka-3
action 5, request: publish
action 5, client: kafka-1
action 5, bytes: 30
action 6, request: consume a partition
action 7, request: work on jobs
action 7, queue: ByKey
action 7, lease ms: 20
action 10, request: transact
action 10, bytes: 30
action 10, key #2: abc
action 10, tombstone: yes
action 12, request: work
action 13, request: produce in sequence
action 14, request: publish
action 15, request: work
action 16, request: publish
action 16, client: kafka-1
action 17, request: consume a partition
action 18, request: consume as a member
action 21, request: publish
action 22, request: produce in sequence
action 22, messages: 4
action 22, key: abc
action 22, bytes: 200
action 22, bytes #3: 200
action 24, request: produce in sequence
action 24, messages: 2
action 24, key: abc
action 24, bytes: 200
action 24, key #2: abc
action 24, bytes #2: 30
action 24, delay ms #2: 1500
action 27, request: publish
action 27, key: rare
action 27, tombstone: yes
action 27, order of effects: 1
action 27, pause: Milliseconds(60)
action 37, request: work on jobs
action 37, client: line-2
action 37, queue: ByKey
action 37, lease ms: 20
action 39, request: work
action 41, request: work
action 41, pause: WithoutForces
action 42, request: publish with an id
action 42, pause: Milliseconds(60)
action 44, incident: broken copy
action 44, how: hangs
action 48, request: publish
action 48, messages: 2
action 48, bytes #2: 200
action 50, request: publish with an id
action 68, request: work on jobs
action 70, request: publish
action 72, request: work
action 73, request: work
action 74, request: publish
action 74, bytes: 200
action 75, request: work
action 93, incident: power loss
action 93, start 1, disk0: is lost
action 93, start 1, interrupted: Some(PowerLoss)
action 93, start 2, disk2: hangs
action 93, start 2, interrupted: Some(IoError)
action 93, start 2, at a tender spot: yes
