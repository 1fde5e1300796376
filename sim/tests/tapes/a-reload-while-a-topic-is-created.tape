# plimsoll-sim tape 2
# P22 after step 237
# after 60 s the queue jobs of orders#1 still owes offset 0
plan, space ahead: 512
plan, pad forces: 512
plan, thresholds divided by: 64
plan, total capacity: 8000
plan, compact by default: yes
plan, topic 0, partitions: 2
plan, topic 0, compacts: yes
action 1, request: work on jobs
action 1, partition: 1
action 2, request: publish
action 2, client: kafka-3
action 2, codec: gzip
action 2, more messages: 2
action 3, request: publish
action 3, delay ms: 1500
action 18, request: work
action 20, request: produce in sequence
action 23, request: publish
action 23, messages: 4
action 23, key: abc
action 23, delay ms: 1500
action 23, key #3: abc
action 23, key #4: 21
action 24, request: publish
action 24, partition: 1
action 26, request: publish
action 26, client: kafka-2
action 26, messages: 2
action 26, codec: gzip
action 26, more messages: 1
action 26, key #3: 21
action 26, tombstone: yes
action 32, request: produce in sequence
action 32, pause: WithoutForces
action 33, request: publish
action 33, pause: WithoutForces
action 34, request: consume a partition
action 34, pause: Milliseconds(4)
action 46, request: consume as a member
action 48, request: produce in sequence
action 49, request: produce in sequence
action 49, delay ms: 5
action 72, request: work on jobs
action 72, client: topics-1
action 72, queue: ByKey
action 76, request: work on jobs
action 77, request: consume as a member
action 80, request: work on jobs
action 80, client: topics-1
action 86, request: work on jobs
action 86, client: topics-2
action 92, request: work on jobs
action 97, incident: damage after a deletion
action 97, codec: lz4
action 124, request: work on jobs
action 124, client: topics-2
action 124, step: fail
action 171, incident: damage after a deletion
action 171, codec: snappy
action 198, request: work on jobs
action 198, partition: 1
