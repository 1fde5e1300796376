# plimsoll-sim tape 2
# mutant planted-removal-before-anchoring
# P12 after step 78
# segment 0 of .commit is removed, [17] are left, and the durable start is 0
plan, thresholds divided by: 64
plan, replicated wait ms: 0
plan, odd settings: yes
plan, batch messages: 3
plan, batch bytes: 300
plan, odd index stride: 1
plan, index bytes: 400
plan, odd copy whole bytes: 600
plan, a file of users: yes
plan, topics: 2
plan, topic 0, tombstone ms: 1000
plan, topic 1, record rule: Some(LogAppendTime)
action 7, request: transact in Kafka
action 7, client: kafka-3
action 7, order of effects: 3
action 21, request: transact in Kafka
action 21, client: kafka-3
action 21, step: offset
action 21, topic: 1
action 22, incident: power loss
action 22, at a later effect: yes
action 26, request: publish
action 26, topic: 1
action 26, bytes: 200
action 26, order of effects: 2
action 30, request: transact in Kafka
action 42, request: transact in Kafka
action 42, order of effects: 3
action 45, request: transact in Kafka
action 45, pause: Milliseconds(4)
action 49, request: consume with an epoch
action 49, client: kafka-2
action 49, assignor: Some(uniform)
action 49, order of effects: 4
action 49, pause: WithoutForces
action 51, request: transact in Kafka
action 51, pause: PrimaryOnly
action 52, incident: members go on
action 52, turn 3, step: bare heartbeat
action 54, request: publish
action 54, client: kafka-2
action 54, key: rare
action 54, order of effects: 3
action 54, pause: PrimaryOnly
action 55, request: consume in order
action 55, client: line-2
action 55, step: seek
action 55, order of effects: 1
action 55, pause: Effects(2)
action 56, request: produce in sequence
action 56, client: kafka-2
action 59, incident: power loss
action 59, at a later effect: yes
action 59, at: Rename
action 59, after so many: 2
action 59, in a rare phase: yes
action 59, phase: Packing
action 61, request: transact in Kafka
action 61, client: kafka-3
action 61, order of effects: 2
action 61, pause: Effects(2)
action 62, request: publish
action 62, client: redis-1
action 62, order of effects: 3
action 62, pause: Effects(1)
action 71, request: publish
action 71, client: kafka-1
action 71, topic: 1
action 71, key: 21
action 71, pause: Effects(2)
action 72, request: publish
action 72, pause: Milliseconds(4)
action 73, incident: a producer goes on
action 73, client: 2
action 73, steps: 4
action 73, key: 21
action 73, step #2: abort
action 73, topic #2: 1
action 73, codec #2: zstd
action 73, more messages: 2
action 73, key #3: 21
action 73, bytes #3: 30
action 74, request: publish
action 74, pause: PrimaryOnly
action 75, request: publish with an id
action 75, pause: PrimaryOnly
action 78, request: transact in Kafka
action 78, client: kafka-2
action 78, pause: Effects(2)
action 79, request: publish
action 79, order of effects: 3
action 82, request: transact in Kafka
action 82, client: kafka-3
action 82, step: commit
action 82, order of effects: 3
action 82, pause: Effects(0)
action 86, request: publish with an id
action 86, client: line-2
action 86, topic: 1
action 86, key: abc
action 86, bytes: 200
action 86, order of effects: 3
action 86, pause: Effects(0)
action 87, request: set a record rule
action 87, client: kafka-2
action 87, topic: 1
action 87, order of effects: 3
action 88, incident: a producer goes on
action 88, client: 1
action 88, steps: 4
action 88, topic: 1
action 59, start 1, interrupted: Some(Kill)
action 59, start 1, after so many: 26
action 92, request: publish
