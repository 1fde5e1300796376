# plimsoll-sim tape 2
# P15 after step 26
# the queue by key of orders delivers offset 1 while client 5 has it
plan, directories: 2
plan, space ahead: 512
plan, topic 0, compacts: yes
plan, topic 0, roll ms: 30
action 19, request: work on jobs
action 19, queue: ByKey
action 21, request: share
action 21, queue: ByKey
action 30, request: publish
action 30, client: kafka-3
action 30, messages: 4
action 30, codec: lz4
action 30, more messages: 2
action 30, key: foobar
action 30, delay ms #2: 5
action 30, key #3: abc
action 30, key #4: abc
action 30, key #5: abc
action 30, key #6: foobar
action 31, request: consume with an epoch
action 63, request: work on jobs
action 63, queue: ByKey
action 68, request: poll
action 68, pause: Milliseconds(60)
action 74, request: publish
action 74, messages: 4
action 74, key: foobar
action 75, request: publish
action 75, client: kafka-3
action 75, messages: 2
action 75, codec: lz4
action 75, more messages: 5
action 75, key: 21
action 75, delay ms #4: 5
action 75, key #5: abc
action 75, key #6: 21
action 76, request: work on jobs
action 76, queue: ByKey
action 76, step: timeout
action 76, timeout ms: 15
action 87, request: share
action 87, client: kafka-2
action 87, queue: ByKey
action 87, most: 1
action 89, request: publish
action 96, request: work on jobs
action 96, pause: Effects(5)
action 98, request: share
action 98, pause: OneIsLate
action 98, effects before it: 9
action 99, request: read
action 100, request: share
action 100, client: kafka-2
action 100, queue: ByKey
action 100, step: renew
action 100, pause: Milliseconds(4)
action 102, request: share
action 102, queue: Jobs
action 102, pause: Milliseconds(4)
action 111, request: work on jobs
action 111, most: 3
action 114, request: share
action 114, queue: Jobs
action 120, request: share
action 120, queue: ByKey
