# plimsoll-sim tape 2
# Logs and segments have used up the memory, so the retry of a dead letter is refused until the operator raises it.
plan, line: yes
plan, redis: yes
plan, kafka: yes
plan, partitions: yes
plan, groups: yes
plan, queues: yes
plan, jobs: yes
plan, transactions: yes
plan, dedup: yes
plan, limits: yes
plan, takeover: yes
plan, compression: yes
plan, kafka-txns: yes
plan, kill: yes
plan, power-loss: yes
plan, full-disk: yes
plan, io-error: yes
plan, disconnect: yes
plan, severity: 2
plan, favourite action: 20
plan, space ahead: 512
plan, copy whole bytes: 0
plan, thresholds divided by: 64
plan, disk full retry ms: 50
plan, copy timeout ms: 50
plan, memory: 1048576
plan, a clock from before 2026: yes
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 0, tombstone ms: 20
plan, topic 1, partitions: 2
plan, topic 1, tombstone ms: 1000
action 1, request: transact in Kafka
action 1, takes any id: yes
action 1, timeout ms: 3000
action 1, order of effects: 1
action 1, pause: Effects(0)
action 2, request: follow the leader
action 2, partition: 1
action 2, order of effects: 4
action 2, pause: PrimaryOnly
action 3, request: publish with an id
action 3, client: topics-2
action 3, repeats: Some(0)
action 4, request: work
action 4, client: line-2
action 4, step: claim
action 5, request: transact in Kafka
action 5, producer: restarts
action 5, order of effects: 4
action 5, pause: OneIsLate
action 5, effects before it: 1
action 6, request: produce in sequence
action 6, order of effects: 4
action 6, pause: Milliseconds(4)
action 7, incident: an end on a full disk
action 7, producer: restarts
action 7, partition: 1
action 7, codec: lz4
action 7, key: 21
action 7, bytes: 200
action 7, sectors left: 2
action 7, publishes: 10
action 8, incident: disconnect
action 9, incident: an end on a full disk
action 9, codec: lz4
action 9, more messages: 1
action 9, key: abc
action 9, bytes: 30
action 9, delay ms: 1500
action 9, key #2: 21
action 9, bytes #2: 200
action 9, delay ms #2: 5
action 10, request: publish
action 10, client: topics-2
action 10, messages: 4
action 10, key: 21
action 10, bytes: 30
action 10, key #2: rare
action 10, bytes #3: 200
action 10, delay ms #3: 5
action 10, key #4: 21
action 10, order of effects: 3
action 10, pause: Effects(2)
action 11, request: work on jobs
action 11, client: redis-1
action 11, partition: 1
action 12, request: work
action 12, client: topics-1
action 12, topic: 1
action 12, wait ms: 3
action 12, order of effects: 2
action 12, pause: Effects(1)
action 13, request: consume in order
action 13, most: 3
action 13, order of effects: 2
action 14, incident: room
action 15, request: pause
action 15, client: topics-1
action 15, topic: 1
action 15, partition: 1
action 16, request: work
action 16, client: topics-2
action 16, partition: 1
action 16, order of effects: 2
action 16, pause: Milliseconds(60)
action 17, request: produce in sequence
action 17, topic: 1
action 17, partition: 1
action 17, mishap: timeout
action 17, messages: 2
action 17, codec: lz4
action 17, more messages: 1
action 17, key: abc
action 17, bytes: 30
action 17, key #2: abc
action 17, bytes #2: 30
action 17, bytes #3: 30
action 17, pause: Milliseconds(4)
action 18, request: work
action 18, most: 3
action 18, lease ms: 20
action 18, pause: Effects(0)
action 19, request: read
action 19, most: 3
action 19, offset: near the end
action 19, wait ms: 3
action 19, order of effects: 2
action 19, pause: Effects(1)
action 20, request: work on jobs
action 20, client: redis-2
action 20, queue: ByKey
action 20, topic: 1
action 21, request: publish
action 21, client: topics-1
action 21, topic: 1
action 21, partition: 1
action 21, messages: 2
action 21, key: rare
action 21, bytes: 30
action 21, bytes #2: 30
action 21, order of effects: 2
action 21, pause: OneIsLate
action 22, request: publish
action 22, client: kafka-1
action 22, topic: 1
action 22, partition: 1
action 22, codec: gzip
action 22, more messages: 1
action 22, key: foobar
action 22, bytes: 30
action 22, key #2: 21
action 22, tombstone #2: yes
action 22, order of effects: 2
action 23, request: publish
action 23, client: topics-1
action 23, partition: 1
action 23, messages: 4
action 23, key #2: 21
action 23, key #3: 21
action 23, delay ms #3: 5
action 23, at a time: yes
action 23, key #4: foobar
action 23, bytes #4: 30
action 23, order of effects: 1
action 23, pause: PrimaryOnly
action 24, request: consume in order
action 24, client: topics-1
action 24, topic: 1
action 24, partition: 1
action 24, most: 3
action 24, order of effects: 2
action 24, pause: Effects(0)
action 25, request: work
action 25, partition: 1
action 25, most: 3
action 25, order of effects: 4
action 25, pause: Effects(1)
action 26, request: publish with an id
action 26, client: line-2
action 26, partition: 1
action 26, repeats: Some(0)
action 27, request: work
action 27, partition: 1
action 27, most: 1
action 27, order of effects: 2
action 28, request: work
action 28, topic: 1
action 28, partition: 1
action 28, order of effects: 1
action 29, request: work
action 29, client: redis-1
action 29, most: 3
action 29, lease ms: 20
action 29, order of effects: 1
action 30, request: transact in Kafka
action 30, partition: 1
action 30, messages: 2
action 30, codec: gzip
action 30, key: abc
action 30, key #2: abc
action 30, tombstone #2: yes
action 30, order of effects: 2
action 30, pause: Effects(0)
action 31, request: read
action 31, partition: 1
action 31, most: 1
action 31, order of effects: 3
action 31, pause: PrimaryOnly
action 32, request: transact in Kafka
action 32, order of effects: 2
action 32, pause: Effects(0)
action 33, request: transact in Kafka
action 34, request: work on jobs
action 34, client: redis-1
action 34, queue: ByKey
action 34, partition: 1
action 35, incident: disconnect
action 36, request: consume in order
action 36, order of effects: 4
action 36, pause: Milliseconds(4)
action 37, request: transact
action 37, client: topics-1
action 37, key: abc
action 37, bytes: 30
action 37, bytes #2: 30
action 37, finishes: yes
action 37, topic #3: 1
action 37, pause: PrimaryOnly
action 38, request: set a record rule
action 38, client: kafka-3
action 38, topic: 1
action 39, request: transact in Kafka
action 39, client: kafka-2
action 39, pause: Effects(0)
action 40, request: produce in sequence
action 40, topic: 1
action 40, partition: 1
action 40, key: 21
action 40, bytes: 200
action 40, order of effects: 1
action 40, pause: Effects(1)
action 41, request: transact in Kafka
action 41, order of effects: 1
action 41, pause: PrimaryOnly
action 42, request: produce in sequence
action 42, topic: 1
action 42, partition: 1
action 42, messages: 4
action 42, key: 21
action 42, key #2: 21
action 42, key #3: foobar
action 42, bytes #3: 200
action 42, key #4: 21
action 42, order of effects: 3
action 42, pause: Milliseconds(60)
action 43, incident: power loss
action 43, disk0, 4 unforced operations on names: each by itself
action 43, disk0, creation of ballast #2: lost
action 43, disk0, removal of ballast #2: lost
action 43, disk0, dirty sectors of topics/.commit/watermark: each by itself
action 43, disk0, sector 0 of topics/.commit/watermark: old
action 43, disk0, length of topics/orders/log/00000000000000000003.log: 1 back from the newest
action 43, disk0, length of topics/orders%231/log/00000000000000000016.log: 1 back from the newest
action 43, disk0, length of topics/orders%231/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 43, disk0, length of topics/race%3Afrance%231/log/00000000000000000008.log #2: 477 back from the newest
action 43, start 1, interrupted: Some(IoError)
action 43, start 1, at: ForceDir
action 43, start 1, after so many: 23
action 43, start 2, interrupted: Some(Kill)
action 43, start 2, at a rare effect: yes
action 43, start 2, at: MakeDir
action 43, start 2, after so many: 31
action 44, request: work
action 44, partition: 1
action 44, most: 3
action 44, order of effects: 1
action 44, pause: PrimaryOnly
action 45, request: follow the leader
action 45, topic: 1
action 45, partition: 1
action 45, order of effects: 3
action 46, request: set a record rule
action 47, request: transact
action 47, client: topics-2
action 47, topic: 1
action 47, partition: 1
action 47, key: abc
action 47, bytes: 30
action 47, topic #2: 1
action 47, order of effects: 1
action 48, incident: takeover
action 49, request: pause
action 50, request: pause
action 50, client: line-2
action 51, request: produce in sequence
action 51, client: kafka-2
action 51, pause: PrimaryOnly
action 52, request: work
action 52, client: redis-1
action 52, step: reserve
action 52, most: 3
action 52, lease ms: 20
action 52, wait ms: 3
action 52, order of effects: 2
action 52, pause: Effects(0)
action 53, request: work on jobs
action 53, client: redis-1
action 53, queue: ByKey
action 53, partition: 1
action 54, request: transact in Kafka
action 54, codec: snappy
action 54, more messages: 5
action 54, delay ms: 1500
action 54, key #2: abc
action 54, bytes #2: 30
action 54, delay ms #2: 100
action 54, key #3: rare
action 54, bytes #3: 200
action 54, delay ms #3: 1500
action 54, at a time #3: yes
action 54, bytes #4: 200
action 54, bytes #5: 30
action 54, delay ms #5: 100
action 54, at a time #4: yes
action 54, key #6: 21
action 54, bytes #6: 30
action 54, delay ms #6: 1500
action 54, at a time #5: yes
action 54, order of effects: 1
action 55, incident: disconnect
action 56, request: work on jobs
action 56, client: topics-2
action 56, queue: ByKey
action 56, topic: 1
action 56, partition: 1
action 56, order of effects: 3
action 57, request: work
action 57, client: redis-1
action 57, order of effects: 3
action 57, pause: Milliseconds(4)
action 58, request: work
action 58, client: redis-2
action 58, most: 3
action 58, lease ms: 20
action 58, pause: Effects(0)
action 59, request: transact in Kafka
action 59, client: kafka-3
action 59, timeout ms: 50
action 59, order of effects: 2
action 59, pause: OneIsLate
action 59, effects before it: 10
action 60, incident: a producer goes on
action 60, client: 2
action 60, steps: 4
action 60, step #2: commit
action 60, partition #2: 1
action 60, key #2: 21
action 60, delay ms #2: 100
action 60, topic #3: 1
action 60, bytes #3: 30
action 61, request: produce in sequence
action 61, client: kafka-3
action 61, order of effects: 1
action 61, pause: Effects(2)
action 62, request: work on jobs
action 62, client: topics-2
action 62, step: fail
action 62, topic: 1
action 62, partition: 1
action 62, pause: Milliseconds(4)
action 63, request: consume in order
action 63, client: line-2
action 63, topic: 1
action 63, most: 3
action 63, order of effects: 3
action 63, pause: Effects(0)
action 64, request: set a record rule
action 64, client: kafka-2
action 65, request: pause
action 65, client: topics-1
action 65, topic: 1
action 66, request: pause
action 66, client: topics-2
action 66, partition: 1
action 67, request: produce in sequence
action 67, partition: 1
action 67, mishap: resends
action 67, messages: 2
action 67, codec: zstd
action 67, more messages: 1
action 67, key: foobar
action 67, key #2: abc
action 67, bytes #2: 200
action 67, delay ms #2: 5
action 67, at a time: yes
action 67, key #3: abc
action 67, order of effects: 4
action 67, pause: Effects(5)
action 68, request: transact in Kafka
action 69, request: transact in Kafka
action 69, step: commit
action 69, order of effects: 2
action 70, request: transact in Kafka
action 70, topic: 1
action 70, codec: snappy
action 70, more messages: 5
action 70, key: 21
action 70, bytes: 30
action 70, key #2: foobar
action 70, key #3: abc
action 70, delay ms #3: 1500
action 70, bytes #4: 30
action 70, key #5: abc
action 70, order of effects: 3
action 70, pause: Effects(1)
action 71, incident: a producer goes on
action 71, client: 2
action 71, step: commit
action 72, request: transact in Kafka
action 72, order of effects: 3
action 72, pause: WithoutForces
action 73, request: abort a transaction
action 73, id: kafka-3
action 73, order of effects: 3
action 74, request: publish
action 74, partition: 1
action 74, messages: 4
action 74, key: abc
action 74, bytes: 200
action 74, delay ms: 1500
action 74, at a time: yes
action 74, key #2: foobar
action 74, bytes #2: 30
action 74, key #4: abc
action 74, bytes #4: 30
action 74, order of effects: 1
action 74, pause: Effects(0)
action 75, request: publish with an id
action 75, client: topics-1
action 75, topic: 1
action 75, messages: 2
action 75, key: abc
action 75, bytes: 200
action 75, key #2: foobar
action 75, delay ms #2: 1500
action 75, pause: PrimaryOnly
action 76, request: work
action 76, client: topics-1
action 76, partition: 1
action 76, most: 3
action 76, lease ms: 20
action 76, pause: Effects(2)
action 77, request: work on jobs
action 77, step: retry
action 77, topic: 1
action 77, partition: 1
action 78, request: work
action 78, order of effects: 2
action 78, pause: PrimaryOnly
action 79, request: publish
action 79, client: kafka-1
action 79, topic: 1
action 79, partition: 1
action 79, messages: 2
action 79, codec: gzip
action 79, more messages: 2
action 79, bytes #2: 30
action 79, key #3: 21
action 79, bytes #3: 30
action 79, bytes #4: 200
action 79, order of effects: 4
action 79, pause: Effects(0)
action 80, incident: an end on a full disk
action 80, step: commit
action 80, topic: 1
action 80, partition: 1
action 80, codec: zstd
action 80, more messages: 5
action 80, key #2: abc
action 80, bytes #2: 30
action 80, delay ms #3: 100
action 80, at a time: yes
action 80, key #4: 21
action 80, bytes #4: 30
action 80, bytes #5: 200
action 80, delay ms #5: 1500
action 80, key #6: 21
action 80, bytes #6: 30
action 80, sectors left: 2
action 80, the power fails: yes
action 80, at: Force
action 80, after so many: 1
action 80, write in progress to topics/race%3Afrance%231/queues/jobs/log/00000000000000000000.log at 512: 163 bytes done
action 80, write in progress to topics/race%3Afrance%231/queues/by%20key/watermark at 0: 48 bytes done
action 80, disk0, length of topics/__kafka_commits/log/00000000000000000019.log #2: 539 back from the newest
action 80, disk0, dirty sectors of topics/__kafka_commits/log/00000000000000000019.log: each by itself
action 80, disk0, sector 0 of topics/__kafka_commits/log/00000000000000000019.log: stale
action 80, disk0, dirty sectors of topics/default/watermark: each by itself
action 80, disk0, sector 0 of topics/default/watermark: zero
action 80, disk0, length of topics/orders/log/00000000000000000013.log: 1 back from the newest
action 80, disk0, length of topics/orders/queues/stream/log/00000000000000000007.log: 2 back from the newest
action 80, disk0, length of topics/orders%231/log/00000000000000000024.log #2: 104 back from the newest
action 80, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 80, disk0, sector 0 of topics/orders%231/queues/stream/watermark: old
action 80, disk0, length of topics/race%3Afrance/log/00000000000000000009.log #2: 315 back from the newest
action 80, disk0, dirty sectors of topics/race%3Afrance/log/00000000000000000009.log: each by itself
action 80, disk0, sector 0 of topics/race%3Afrance/log/00000000000000000009.log: old
action 80, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000004.log: 2 back from the newest
action 80, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000000.log: 1 back from the newest
action 80, disk0, length of topics/race%3Afrance%231/log/00000000000000000017.log: 1 back from the newest
action 80, disk0, length of topics/race%3Afrance%231/queues/jobs/log/00000000000000000000.log #2: 125 back from the newest
action 80, start 1, the disk is still full: yes
action 81, request: publish
action 81, client: kafka-1
action 81, topic: 1
action 81, messages: 2
action 81, codec: zstd
action 81, bytes: 200
action 81, delay ms: 1500
action 81, at a time: yes
action 81, key #2: 21
action 81, order of effects: 4
action 82, request: work on jobs
action 82, client: topics-1
action 82, queue: ByKey
action 82, step: fail
action 82, pause: WithoutForces
action 83, incident: room
action 84, request: work on jobs
action 84, queue: ByKey
action 84, step: cancel
action 84, partition: 1
action 84, order of effects: 1
action 84, pause: Milliseconds(4)
action 85, request: work on jobs
action 85, step: retry
action 85, wait ms: 3
action 85, order of effects: 3
action 85, pause: OneIsLate
action 85, effects before it: 8
action 86, request: transact in Kafka
action 86, client: kafka-3
action 86, topic: 1
action 86, key: 21
action 86, bytes: 30
action 86, delay ms: 100
action 86, at a time: yes
action 86, order of effects: 4
action 86, pause: WithoutForces
action 87, request: transact in Kafka
action 87, topic: 1
action 87, codec: gzip
action 87, more messages: 5
action 87, key: abc
action 87, bytes: 30
action 87, key #2: abc
action 87, bytes #2: 30
action 87, key #3: 21
action 87, key #4: abc
action 87, key #5: abc
action 87, bytes #5: 200
action 87, key #6: 21
action 87, pause: Effects(2)
action 88, request: follow the leader
action 88, client: kafka-2
action 88, topic: 1
action 88, order of effects: 2
action 89, request: work
action 89, client: topics-2
action 89, step: reserve
action 89, topic: 1
action 89, partition: 1
action 89, order of effects: 4
action 89, pause: WithoutForces
action 90, request: consume in order
action 90, client: topics-1
action 90, topic: 1
action 90, most: 3
action 90, order of effects: 1
action 90, pause: PrimaryOnly
action 91, request: transact in Kafka
action 91, client: kafka-2
action 91, topic: 1
action 91, partition: 1
action 91, key: 21
action 91, bytes: 30
action 91, delay ms: 1500
action 91, at a time: yes
action 91, order of effects: 1
action 92, request: transact in Kafka
action 92, order of effects: 2
action 92, pause: Effects(0)
action 93, request: work on jobs
action 93, client: topics-2
action 93, queue: ByKey
action 93, step: fail
action 93, topic: 1
action 93, lease ms: 20
action 93, wait ms: 3
action 93, order of effects: 1
action 93, pause: Effects(1)
action 94, request: work on jobs
action 94, client: line-2
action 94, step: fail
action 94, topic: 1
action 94, partition: 1
action 94, most: 1
action 94, order of effects: 1
action 94, pause: Effects(5)
action 95, request: work on jobs
action 95, client: redis-1
action 95, queue: ByKey
action 95, topic: 1
action 95, partition: 1
action 95, order of effects: 2
action 95, pause: Effects(0)
action 96, request: work
action 96, most: 3
action 96, lease ms: 20
action 96, order of effects: 1
action 97, request: transact in Kafka
action 97, step: commit
action 97, order of effects: 3
action 98, request: publish
action 98, client: topics-1
action 98, messages: 4
action 98, key: rare
action 98, key #3: abc
action 98, bytes #3: 30
action 98, bytes #4: 30
action 98, order of effects: 4
action 99, request: publish
action 99, client: topics-1
action 99, partition: 1
action 99, messages: 2
action 99, key: abc
action 99, tombstone: yes
action 99, key #2: 21
action 99, unforced: Some(Accepted)
action 99, order of effects: 2
action 99, pause: Effects(1)
action 100, request: pause
action 100, client: topics-2
action 100, topic: 1
action 100, partition: 1
action 101, incident: a producer goes on
action 101, client: 2
action 102, request: transact in Kafka
action 102, client: kafka-3
action 102, step: commit
action 102, order of effects: 4
action 102, pause: PrimaryOnly
action 103, request: work
action 103, order of effects: 4
action 103, pause: Effects(2)
action 104, request: publish
action 104, client: topics-1
action 104, messages: 4
action 104, bytes: 30
action 104, key #2: 21
action 104, delay ms #2: 100
action 104, key #3: abc
action 104, bytes #3: 30
action 104, key #4: 21
action 104, unforced: Some(Written)
action 104, order of effects: 1
action 105, request: pause
action 105, client: topics-1
action 105, topic: 1
action 105, partition: 1
action 106, request: work on jobs
action 106, step: fail
action 106, topic: 1
action 106, partition: 1
action 106, most: 1
action 106, wait ms: 3
action 106, order of effects: 2
action 106, pause: Milliseconds(4)
action 107, request: transact in Kafka
action 107, partition: 1
action 107, key: 21
action 107, bytes: 30
action 107, order of effects: 4
action 107, pause: Milliseconds(4)
action 108, request: work on jobs
action 108, client: topics-2
action 108, topic: 1
action 108, most: 3
action 108, wait ms: 3
action 108, order of effects: 3
action 109, request: pause
action 109, client: topics-1
action 109, topic: 1
action 109, partition: 1
action 110, request: work
action 110, client: redis-1
action 110, step: reserve
action 110, partition: 1
action 110, most: 3
action 110, order of effects: 3
action 111, request: work
action 111, client: redis-1
action 111, order of effects: 4
action 111, pause: Effects(0)
action 112, request: pause
action 113, request: work
action 113, order of effects: 1
action 113, pause: PrimaryOnly
action 114, request: transact
action 114, client: redis-1
action 114, partition: 1
action 114, key: 21
action 114, bytes: 30
action 114, partition #2: 1
action 114, key #2: 21
action 114, bytes #2: 30
action 114, finishes: yes
action 114, pause: Effects(2)
action 115, request: work
action 115, order of effects: 3
action 115, pause: WithoutForces
action 116, request: follow the leader
action 116, topic: 1
action 116, partition: 1
action 116, pause: Effects(2)
action 117, request: pause
action 117, client: topics-1
action 117, topic: 1
action 117, partition: 1
action 118, request: follow the leader
action 118, partition: 1
action 118, order of effects: 2
action 118, pause: WithoutForces
action 119, request: transact in Kafka
action 119, client: kafka-2
action 119, order of effects: 3
action 119, pause: WithoutForces
action 120, request: transact
action 120, client: redis-1
action 120, topic: 1
action 120, partition: 1
action 120, key: abc
action 120, partition #2: 1
action 120, finishes: yes
action 120, order of effects: 4
action 120, pause: Effects(5)
action 121, request: publish with an id
action 121, client: topics-1
action 121, topic: 1
action 121, partition: 1
action 121, messages: 2
action 121, key: abc
action 121, key #2: abc
action 121, delay ms #2: 1500
action 121, at a time: yes
action 121, unforced: Some(Written)
action 121, order of effects: 2
action 121, pause: Effects(0)
action 122, request: transact in Kafka
action 122, client: kafka-2
action 123, request: produce in sequence
action 123, topic: 1
action 123, messages: 2
action 123, codec: snappy
action 123, delay ms: 100
action 123, at a time: yes
action 123, key #2: abc
action 123, order of effects: 4
action 123, pause: Effects(0)
action 124, request: publish with an id
action 124, client: line-2
action 124, topic: 1
action 124, partition: 1
action 124, key: 21
action 124, text: yes
action 124, order of effects: 3
action 125, request: work on jobs
action 125, client: topics-1
action 125, step: fail
action 125, topic: 1
action 125, partition: 1
action 125, most: 3
action 125, order of effects: 1
action 125, pause: Effects(2)
action 126, request: publish
action 126, client: kafka-1
action 126, partition: 1
action 126, messages: 2
action 126, codec: gzip
action 126, bytes: 30
action 126, key #2: rare
action 126, bytes #2: 30
action 126, order of effects: 2
action 127, request: publish
action 127, client: kafka-1
action 127, codec: snappy
action 127, key: 21
action 127, bytes: 30
action 127, pause: Effects(2)
action 128, request: work on jobs
action 128, client: topics-2
action 128, step: fail
action 128, order of effects: 3
action 129, request: work
action 129, topic: 1
action 129, partition: 1
action 129, most: 3
action 129, order of effects: 3
action 129, pause: Effects(2)
action 130, request: publish
action 130, topic: 1
action 130, key: abc
action 130, bytes: 200
action 130, delay ms: 5
action 130, at a time: yes
action 130, unforced: Some(Accepted)
action 130, order of effects: 3
action 131, request: work on jobs
action 131, client: line-2
action 131, queue: ByKey
action 131, step: retry
action 131, topic: 1
action 131, partition: 1
action 131, order of effects: 4
action 132, request: transact in Kafka
action 132, client: kafka-3
action 132, producer: restarts
action 132, timeout ms: 3000
action 132, order of effects: 1
action 132, pause: Effects(5)
action 133, request: consume in order
action 133, partition: 1
action 133, most: 3
action 133, order of effects: 3
action 133, pause: Effects(1)
action 134, incident: io error
action 134, at a tender spot: yes
action 134, spot: (ForceDir, /log)
action 134, after so many: 1
action 135, request: publish with an id
action 135, client: topics-2
action 135, repeats: Some(1)
action 136, request: publish
action 136, client: line-2
action 136, partition: 1
action 136, key: 21
action 136, bytes: 30
action 136, delay ms: 1500
action 136, order of effects: 1
action 136, pause: Effects(2)
action 137, request: publish
action 137, client: kafka-2
action 137, codec: gzip
action 137, more messages: 5
action 137, key: abc
action 137, bytes: 200
action 137, delay ms: 1500
action 137, key #2: 21
action 137, bytes #2: 30
action 137, key #3: abc
action 137, bytes #3: 200
action 137, delay ms #4: 100
action 137, at a time #2: yes
action 137, bytes #5: 200
action 137, key #6: 21
action 137, bytes #6: 30
action 137, delay ms #6: 100
action 137, order of effects: 4
action 137, pause: Effects(5)
action 138, request: publish with an id
action 138, client: topics-2
action 138, key: foobar
action 138, bytes: 30
action 138, text: yes
action 138, unforced: Some(Written)
action 138, order of effects: 1
action 138, start 1, write in progress to topics/.commit/log/00000000000000000018.log at 8138: 88 bytes done
action 139, request: work on jobs
action 139, client: topics-1
action 139, step: retry
action 139, wait ms: 3
action 139, pause: PrimaryOnly
action 140, incident: disconnect
action 141, request: work
action 141, client: topics-2
action 141, topic: 1
action 141, most: 3
action 141, pause: Milliseconds(60)
action 142, request: work on jobs
action 142, client: redis-1
action 142, topic: 1
action 142, most: 3
action 142, order of effects: 4
action 143, incident: disconnect
action 144, request: consume in order
action 144, client: line-2
action 144, partition: 1
action 144, most: 1
action 144, order of effects: 4
action 145, request: transact in Kafka
action 145, client: kafka-2
action 145, step: commit
action 145, order of effects: 3
action 145, pause: Effects(5)
action 146, request: publish
action 146, client: kafka-1
action 146, partition: 1
action 146, codec: gzip
action 146, key: abc
action 146, order of effects: 1
action 146, pause: Effects(2)
action 147, request: work
action 147, client: redis-2
action 147, step: claim
action 147, most: 3
action 147, wait ms: 3
action 147, order of effects: 4
action 148, request: follow the leader
action 148, order of effects: 3
action 149, request: publish
action 149, client: kafka-1
action 149, codec: snappy
action 149, more messages: 5
action 149, key: abc
action 149, bytes: 200
action 149, key #2: 21
action 149, bytes #2: 30
action 149, key #4: rare
action 149, key #5: 21
action 149, delay ms #5: 100
action 149, at a time: yes
action 149, key #6: abc
action 149, bytes #6: 200
action 149, delay ms #6: 1500
action 149, at a time #2: yes
action 149, order of effects: 2
action 149, pause: Effects(1)
action 150, request: transact in Kafka
action 150, order of effects: 4
action 151, request: publish with an id
action 151, client: topics-1
action 151, topic: 1
action 151, repeats: Some(5)
action 152, request: consume in order
action 152, client: topics-1
action 152, topic: 1
action 152, most: 3
action 152, order of effects: 2
action 153, request: transact in Kafka
action 153, step: commit
action 154, request: work on jobs
action 154, client: topics-1
action 154, topic: 1
action 154, most: 1
action 154, lease ms: 20
action 154, order of effects: 3
action 154, pause: Effects(0)
action 155, request: read dead letters
action 155, client: topics-2
action 155, topic: 1
action 156, request: work on jobs
action 156, client: topics-2
action 156, queue: ByKey
action 156, step: fail
action 156, topic: 1
action 156, partition: 1
action 156, most: 3
action 156, order of effects: 1
action 156, pause: Effects(0)
action 157, request: work
action 157, client: topics-2
action 157, step: reserve
action 157, most: 1
action 157, wait ms: 3
action 157, order of effects: 4
action 157, pause: PrimaryOnly
action 158, request: publish
action 158, client: redis-2
action 158, topic: 1
action 158, partition: 1
action 158, key: 21
action 158, order of effects: 3
action 158, pause: Effects(5)
action 159, request: produce in sequence
action 159, topic: 1
action 159, partition: 1
action 159, mishap: resends
action 159, messages: 2
action 159, codec: gzip
action 159, key: 21
action 159, delay ms: 100
action 159, at a time: yes
action 159, delay ms #2: 100
action 159, at a time #2: yes
action 160, incident: a producer goes on
action 160, client: 1
action 160, topic: 1
action 160, codec: snappy
action 160, key: 21
action 160, delay ms: 100
action 161, request: transact in Kafka
action 161, topic: 1
action 161, codec: gzip
action 161, more messages: 5
action 161, key: 21
action 161, delay ms: 1500
action 161, key #2: abc
action 161, bytes #2: 200
action 161, delay ms #3: 5
action 161, at a time #2: yes
action 161, key #4: foobar
action 161, key #5: abc
action 161, key #6: foobar
action 161, bytes #6: 30
action 161, pause: Effects(0)
action 162, request: transact in Kafka
action 163, request: transact in Kafka
action 164, request: transact in Kafka
action 164, client: kafka-3
action 164, order of effects: 3
action 164, pause: Effects(0)
action 165, request: transact in Kafka
action 166, request: transact
action 166, client: redis-2
action 166, partition: 1
action 166, key: abc
action 166, partition #2: 1
action 166, bytes #2: 200
action 166, order of effects: 2
action 167, request: read
action 167, partition: 1
action 167, wait ms: 3
action 167, order of effects: 1
action 167, pause: Effects(5)
action 168, request: work on jobs
action 168, client: topics-1
action 168, order of effects: 3
action 169, incident: a producer goes on
action 169, client: 1
action 169, producer: gives up
action 170, request: pause
action 170, topic: 1
action 170, order of effects: 1
action 170, pause: PrimaryOnly
action 171, request: consume in order
action 171, topic: 1
action 171, step: too far
action 171, wait ms: 3
action 171, order of effects: 4
action 172, request: work on jobs
action 172, step: reserve
action 172, topic: 1
action 172, order of effects: 2
action 172, pause: Milliseconds(4)
action 173, request: pause
action 173, client: line-2
action 173, topic: 1
action 173, partition: 1
action 173, queue: Some(Jobs)
action 173, order of effects: 3
action 173, pause: Effects(1)
action 174, request: pause
action 174, client: topics-1
action 174, topic: 1
action 175, request: transact in Kafka
action 175, client: kafka-3
action 175, topic: 1
action 175, partition: 1
action 175, messages: 4
action 175, codec: zstd
action 175, key #2: abc
action 175, key #3: abc
action 175, bytes #3: 200
action 175, key #4: abc
action 175, bytes #4: 30
action 175, order of effects: 1
action 176, request: transact in Kafka
action 176, pause: PrimaryOnly
action 177, request: transact in Kafka
action 177, client: kafka-2
action 177, partition: 1
action 177, codec: gzip
action 177, bytes: 200
action 177, order of effects: 2
action 177, pause: Effects(5)
action 178, request: work on jobs
action 178, client: topics-1
action 178, topic: 1
action 178, most: 3
action 178, order of effects: 3
action 178, pause: Effects(5)
action 179, request: set a record rule
action 180, request: produce in sequence
action 180, client: kafka-2
action 180, partition: 1
action 180, messages: 4
action 180, key: 21
action 180, bytes: 200
action 180, key #2: foobar
action 180, delay ms #2: 5
action 180, at a time: yes
action 180, key #3: abc
action 180, key #4: rare
action 180, order of effects: 4
action 180, pause: Effects(5)
action 181, request: transact in Kafka
action 181, step: commit
action 181, order of effects: 4
action 182, request: pause
action 182, partition: 1
action 183, request: transact in Kafka
action 183, client: kafka-3
action 183, pause: Effects(2)
action 184, request: pause
action 184, partition: 1
action 185, request: pause
action 185, client: topics-2
action 185, topic: 1
action 185, partition: 1
action 186, request: consume in order
action 186, partition: 1
action 186, order of effects: 4
action 186, pause: OneIsLate
action 186, effects before it: 5
action 187, incident: an end on a full disk
action 187, topic: 1
action 187, codec: lz4
action 187, more messages: 5
action 187, key: abc
action 187, bytes #3: 200
action 187, key #4: foobar
action 187, bytes #5: 200
action 187, bytes #6: 30
action 187, the power fails: yes
action 187, at: Create
action 187, write in progress to topics/__kafka_commits/log/00000000000000000036.log at 166: 143 bytes done
action 187, write in progress to topics/orders%231/log/00000000000000000041.log at 0: 387 bytes done
action 187, write in progress to topics/race%3Afrance%231/log/00000000000000000033.log at 0: 208 bytes done
action 187, disk0, length of topics/orders/queues/stream/log/00000000000000000016.log: 1 back from the newest
action 187, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 187, disk0, sector 0 of topics/orders/queues/stream/watermark: zero
action 187, disk0, dirty sectors of topics/orders/watermark: each by itself
action 187, disk0, sector 0 of topics/orders/watermark: stale (2)
action 187, disk0, length of topics/orders%231/log/00000000000000000041.log #2: 242 back from the newest
action 187, disk0, dirty sectors of topics/orders%231/log/00000000000000000041.log: each by itself
action 187, disk0, sector 0 of topics/orders%231/log/00000000000000000041.log: garbage
action 187, disk0, garbage in sector 0 of topics/orders%231/log/00000000000000000041.log: pattern 57429
action 187, disk0, length of topics/orders%231/queues/by%20key/log/00000000000000000009.log #2: 237 back from the newest
action 187, disk0, dirty sectors of topics/orders%231/queues/by%20key/log/00000000000000000009.log: each by itself
action 187, disk0, sector 0 of topics/orders%231/queues/by%20key/log/00000000000000000009.log: garbage
action 187, disk0, garbage in sector 0 of topics/orders%231/queues/by%20key/log/00000000000000000009.log: pattern 43070
action 187, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000016.log: 1 back from the newest
action 187, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000016.log: 1 back from the newest
action 187, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/log/00000000000000000016.log: each by itself
action 187, disk0, sector 1 of topics/race%3Afrance/queues/jobs/log/00000000000000000016.log: garbage (5)
action 187, disk0, garbage in sector 1 of topics/race%3Afrance/queues/jobs/log/00000000000000000016.log: pattern 3102
action 187, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 187, disk0, sector 0 of topics/race%3Afrance/queues/jobs/watermark: old
action 187, disk0, length of topics/race%3Afrance/queues/stream/log/00000000000000000010.log: 1 back from the newest
action 187, disk0, dirty sectors of topics/race%3Afrance/queues/stream/log/00000000000000000010.log: each by itself
action 187, disk0, sector 1 of topics/race%3Afrance/queues/stream/log/00000000000000000010.log: garbage (3)
action 187, disk0, garbage in sector 1 of topics/race%3Afrance/queues/stream/log/00000000000000000010.log: pattern 22397
action 187, disk0, length of topics/race%3Afrance%231/log/00000000000000000033.log #2: 116 back from the newest
action 187, disk0, length of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000008.log #2: 43 back from the newest
action 187, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000008.log: the first ones new
action 187, disk0, length of topics/race%3Afrance%231/queues/jobs/log/00000000000000000008.log #2: 372 back from the newest
action 187, disk0, dirty sectors of topics/race%3Afrance%231/queues/jobs/log/00000000000000000008.log: each by itself
action 187, disk0, sector 2 of topics/race%3Afrance%231/queues/jobs/log/00000000000000000008.log: garbage
action 187, disk0, garbage in sector 2 of topics/race%3Afrance%231/queues/jobs/log/00000000000000000008.log: pattern 43766
action 187, disk0, length of topics/race%3Afrance%231/queues/stream/log/00000000000000000006.log #2: 222 back from the newest
action 187, disk0, dirty sectors of topics/race%3Afrance%231/queues/stream/log/00000000000000000006.log: each by itself
action 187, disk0, sector 0 of topics/race%3Afrance%231/queues/stream/log/00000000000000000006.log: garbage (2)
action 187, disk0, garbage in sector 0 of topics/race%3Afrance%231/queues/stream/log/00000000000000000006.log: pattern 51835
action 187, disk0, sector 1 of topics/race%3Afrance%231/queues/stream/log/00000000000000000006.log: stale
action 187, disk0, sector 2 of topics/race%3Afrance%231/queues/stream/log/00000000000000000006.log: stale
action 187, start 1, the power fails first: yes
action 187, start 1, the disk is still full: yes
action 187, start 1, at one of the rarest effects: Some(PowerLoss)
action 187, start 1, after so many: 1
action 188, request: work on jobs
action 188, wait ms: 3
action 188, order of effects: 1
action 188, pause: Effects(5)
action 189, request: work
action 189, client: redis-2
action 189, pause: Effects(5)
action 190, request: publish
action 190, topic: 1
action 190, partition: 1
action 190, key: 21
action 190, bytes: 30
action 190, pause: PrimaryOnly
action 191, incident: a producer goes on
action 191, client: 1
action 191, steps: 12
action 191, partition: 1
action 191, codec: lz4
action 191, key: abc
action 191, bytes: 200
action 191, delay ms: 5
action 191, partition #2: 1
action 191, key #2: abc
action 191, step #3: abort
action 191, topic #3: 1
action 191, partition #3: 1
action 191, messages #3: 2
action 191, key #3: 21
action 191, key #4: abc
action 191, partition #4: 1
action 191, codec #4: snappy
action 191, key #5: abc
action 191, topic #5: 1
action 191, codec #5: snappy
action 191, key #6: abc
action 191, step #7: commit
action 191, topic #6: 1
action 191, codec #6: gzip
action 191, more messages #4: 2
action 191, key #7: abc
action 191, delay ms #7: 5
action 191, key #8: abc
action 191, delay ms #8: 100
action 191, at a time #3: yes
action 191, key #9: 21
action 191, delay ms #9: 1500
action 191, at a time #4: yes
action 191, step #9: commit
action 191, topic #7: 1
action 191, delay ms #10: 1500
action 187, start 1, write in progress to topics/orders%231/watermark at 4096: 48 bytes done
action 187, start 1, write in progress to topics/race%3Afrance%231/watermark at 4096: 48 bytes done
action 187, start 1, disk0, 3 unforced operations on names: all lost
action 187, start 1, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/orders/queues/by%20key/watermark: old
action 187, start 1, disk0, length of topics/orders/queues/jobs/log/00000000000000000009.log #2: 506 back from the newest
action 187, start 1, disk0, dirty sectors of topics/orders/queues/jobs/log/00000000000000000009.log: each by itself
action 187, start 1, disk0, sector 0 of topics/orders/queues/jobs/log/00000000000000000009.log: stale (5)
action 187, start 1, disk0, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/orders/queues/jobs/watermark: stale
action 187, start 1, disk0, length of topics/orders/queues/stream/log/00000000000000000016.log #2: 243 back from the newest
action 187, start 1, disk0, dirty sectors of topics/orders/queues/stream/log/00000000000000000016.log: each by itself
action 187, start 1, disk0, sector 0 of topics/orders/queues/stream/log/00000000000000000016.log: stale
action 187, start 1, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 187, start 1, disk0, dirty sectors of topics/orders/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/orders/watermark: stale
action 187, start 1, disk0, length of topics/orders%231/queues/by%20key/log/00000000000000000009.log: 1 back from the newest
action 187, start 1, disk0, dirty sectors of topics/orders%231/queues/by%20key/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/orders%231/queues/by%20key/watermark: zero
action 187, start 1, disk0, length of topics/orders%231/queues/stream/log/00000000000000000022.log: 1 back from the newest
action 187, start 1, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/orders%231/queues/stream/watermark: zero
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/race%3Afrance/queues/by%20key/watermark: stale (3)
action 187, start 1, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000018.log #2: 39 back from the newest
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/log/00000000000000000018.log: each by itself
action 187, start 1, disk0, sector 0 of topics/race%3Afrance/queues/jobs/log/00000000000000000018.log: stale (3)
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/race%3Afrance/queues/jobs/watermark: stale (2)
action 187, start 1, disk0, length of topics/race%3Afrance/queues/stream/log/00000000000000000012.log #2: 238 back from the newest
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/race%3Afrance/watermark: stale (3)
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/race%3Afrance%231/queues/by%20key/watermark: old
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: stale (3)
action 187, start 1, disk0, dirty sectors of topics/race%3Afrance%231/queues/stream/watermark: each by itself
action 187, start 1, disk0, sector 0 of topics/race%3Afrance%231/queues/stream/watermark: stale
action 192, request: work
action 192, client: topics-1
action 192, topic: 1
action 192, partition: 1
action 192, pause: Effects(0)
action 193, incident: an end on a full disk
action 193, key: foobar
action 193, bytes: 30
action 194, request: work
action 194, client: topics-2
action 194, step: reserve
action 194, partition: 1
action 194, most: 1
action 194, order of effects: 2
action 194, pause: WithoutForces
action 195, request: transact in Kafka
action 195, bytes: 30
action 195, order of effects: 3
action 196, request: follow the leader
action 196, client: kafka-2
action 196, order of effects: 4
action 196, pause: Effects(1)
action 197, request: produce in sequence
action 197, client: kafka-3
action 197, partition: 1
action 197, mishap: resends
action 197, codec: gzip
action 197, more messages: 2
action 197, key: 21
action 197, bytes: 30
action 197, key #2: 21
action 197, key #3: abc
action 197, bytes #3: 30
action 197, pause: Effects(5)
action 198, request: transact in Kafka
action 198, order of effects: 4
action 198, pause: PrimaryOnly
action 199, request: transact in Kafka
action 199, order of effects: 1
action 199, pause: Effects(0)
action 200, request: transact in Kafka
action 200, client: kafka-3
action 200, step: commit
action 200, order of effects: 2
action 200, pause: Effects(5)
action 201, request: work on jobs
action 201, client: topics-2
action 201, queue: ByKey
action 201, most: 3
action 201, order of effects: 3
action 201, pause: Effects(2)
action 202, incident: a producer goes on
action 202, client: 1
action 202, steps: 12
action 202, producer #20: restarts
action 202, timeout ms: 50
action 203, request: publish
action 203, client: topics-2
action 203, messages: 4
action 203, bytes: 30
action 203, key #2: abc
action 203, bytes #3: 200
action 203, key #4: 21
action 203, bytes #4: 200
action 203, unforced: Some(Written)
action 203, order of effects: 2
action 204, request: work on jobs
action 204, client: topics-2
action 204, step: retry
action 204, order of effects: 4
action 204, pause: Effects(2)
action 205, request: produce in sequence
action 205, restarts: yes
action 205, order of effects: 3
action 205, pause: Milliseconds(60)
action 206, request: transact in Kafka
action 206, order of effects: 4
action 207, request: publish
action 207, client: redis-1
action 207, topic: 1
action 207, partition: 1
action 207, key: abc
action 207, pause: WithoutForces
action 208, request: publish with an id
action 208, client: topics-1
action 208, topic: 1
action 208, partition: 1
action 208, messages: 2
action 208, key: abc
action 208, delay ms: 5
action 208, key #2: abc
action 208, bytes #2: 30
action 208, text: yes
action 208, unforced: Some(Written)
action 208, order of effects: 3
action 208, pause: Effects(0)
action 209, request: set a record rule
action 210, request: transact
action 210, client: topics-1
action 210, topic: 1
action 210, partition: 1
action 210, bytes: 200
action 210, delay ms: 1500
action 210, topic #2: 1
action 210, key #2: abc
action 210, order of effects: 4
action 211, request: work on jobs
action 211, client: redis-1
action 211, order of effects: 1
action 211, pause: PrimaryOnly
action 212, request: follow the leader
action 212, partition: 1
action 212, pause: WithoutForces
action 213, request: work on jobs
action 213, client: redis-1
action 213, order of effects: 1
action 213, pause: Effects(0)
action 214, request: transact
action 214, client: topics-2
action 214, key: abc
action 214, bytes: 30
action 214, partition #2: 1
action 214, key #2: abc
action 214, bytes #2: 30
action 214, finishes: yes
action 214, order of effects: 3
action 214, pause: PrimaryOnly
action 215, request: work on jobs
action 215, client: topics-1
action 215, step: fail
action 215, partition: 1
action 215, order of effects: 1
action 215, pause: OneIsLate
action 215, effects before it: 7
action 216, request: publish
action 216, client: topics-1
action 216, topic: 1
action 216, key: foobar
action 216, unforced: Some(Accepted)
action 216, order of effects: 4
action 217, request: publish with an id
action 217, topic: 1
action 217, repeats: Some(0)
action 218, request: publish
action 218, topic: 1
action 218, partition: 1
action 218, bytes: 200
action 218, order of effects: 2
action 218, pause: Milliseconds(60)
action 219, request: work on jobs
action 219, client: redis-1
action 219, queue: ByKey
action 219, topic: 1
action 219, lease ms: 20
action 219, order of effects: 4
action 219, pause: WithoutForces
action 220, request: publish
action 220, client: topics-2
action 220, key: 21
action 220, bytes: 30
action 220, delay ms: 1500
action 220, unforced: Some(Written)
action 220, pause: WithoutForces
action 221, request: consume in order
action 221, topic: 1
action 221, partition: 1
action 221, step: fetch
action 221, most: 3
action 221, pause: Milliseconds(4)
action 222, incident: disconnect
action 223, request: pause
action 223, client: topics-2
action 223, topic: 1
action 224, request: follow the leader
action 224, order of effects: 1
action 224, pause: Effects(5)
action 225, request: work
action 225, client: topics-2
action 225, order of effects: 3
action 225, pause: PrimaryOnly
action 226, request: work on jobs
action 226, client: topics-2
action 226, queue: ByKey
action 226, step: retry
action 227, request: consume in order
action 227, client: topics-2
action 227, partition: 1
action 227, most: 1
action 227, wait ms: 3
action 227, order of effects: 4
action 227, pause: Effects(1)
action 228, request: transact in Kafka
action 228, order of effects: 2
action 228, pause: WithoutForces
action 229, request: work on jobs
action 229, client: topics-1
action 229, partition: 1
action 229, wait ms: 3
action 229, order of effects: 4
action 229, pause: Effects(1)
action 230, request: transact in Kafka
action 231, request: publish with an id
action 231, client: topics-2
action 231, partition: 1
action 231, messages: 2
action 231, key: abc
action 231, bytes: 30
action 231, delay ms: 100
action 231, at a time: yes
action 231, key #2: 21
action 231, delay ms #2: 100
action 231, at a time #2: yes
action 231, text: yes
action 231, unforced: Some(Accepted)
action 231, order of effects: 2
action 231, pause: PrimaryOnly
action 232, incident: disconnect
action 233, request: read
action 233, client: redis-1
action 233, partition: 1
action 233, most: 3
action 233, offset: middle
action 233, order of effects: 4
action 233, pause: WithoutForces
action 234, request: transact in Kafka
action 234, client: kafka-2
action 234, order of effects: 2
action 234, pause: PrimaryOnly
action 235, request: transact in Kafka
action 235, client: kafka-3
action 235, topic: 1
action 235, partition: 1
action 235, messages: 4
action 235, codec: zstd
action 235, key: abc
action 235, bytes: 30
action 235, key #2: foobar
action 235, bytes #2: 200
action 235, bytes #3: 30
action 235, key #4: abc
action 235, bytes #4: 30
action 235, delay ms #4: 5
action 235, order of effects: 1
action 235, pause: PrimaryOnly
action 236, incident: room
action 237, request: work on jobs
action 237, queue: ByKey
action 237, most: 3
action 237, lease ms: 20
action 237, order of effects: 4
action 238, request: transact in Kafka
action 238, order of effects: 3
action 239, request: grow a topic
action 239, client: kafka-1
action 239, order of effects: 1
action 240, request: publish with an id
action 240, topic: 1
action 240, partition: 1
action 240, repeats: Some(0)
action 241, request: work
action 241, client: redis-1
action 241, step: reserve
action 241, topic: 1
action 241, partition: 1
action 241, most: 3
action 241, wait ms: 3
action 241, order of effects: 2
action 242, request: work on jobs
action 242, client: redis-2
action 242, queue: ByKey
action 242, partition: 1
action 242, wait ms: 3
action 243, request: work
action 243, client: redis-1
action 243, step: reserve
action 243, partition: 1
action 243, most: 1
action 243, lease ms: 20
action 243, order of effects: 2
action 243, pause: PrimaryOnly
action 244, request: transact in Kafka
action 244, order of effects: 4
action 245, request: work on jobs
action 245, client: topics-2
action 245, topic: 1
action 245, most: 1
action 245, wait ms: 3
action 245, pause: PrimaryOnly
action 246, request: publish with an id
action 246, client: topics-2
action 246, topic: 1
action 246, partition: 1
action 246, repeats: Some(1)
action 247, incident: a producer goes on
action 247, client: 2
action 247, steps: 4
action 248, request: pause
action 248, topic: 1
action 248, partition: 1
action 248, order of effects: 3
action 248, pause: PrimaryOnly
action 249, incident: full disk
action 250, incident: a producer goes on
action 250, steps: 4
action 251, request: publish
action 251, client: topics-2
action 251, partition: 2
action 251, key: 21
action 251, bytes: 30
action 251, order of effects: 2
action 251, pause: PrimaryOnly
action 252, request: set a record rule
action 253, incident: crowd
action 254, request: follow the leader
action 254, topic: 1
action 254, partition: 1
action 254, order of effects: 4
action 254, pause: Milliseconds(60)
action 255, request: follow the leader
action 255, partition: 2
action 255, order of effects: 2
action 255, pause: Effects(2)
action 256, request: publish
action 256, client: kafka-1
action 256, topic: 1
action 256, partition: 1
action 256, key: 21
action 256, delay ms: 100
action 257, request: work
action 257, partition: 1
action 257, most: 1
action 257, lease ms: 20
action 257, order of effects: 3
action 258, request: work on jobs
action 258, client: topics-1
action 258, queue: ByKey
action 258, step: fail
action 258, topic: 1
action 258, most: 3
action 258, order of effects: 2
action 258, pause: Effects(1)
action 259, incident: kill
action 259, at a later effect: yes
action 259, at a rare effect: yes
action 259, at: Reserve
action 259, after so many: 1
action 260, request: publish
action 260, client: redis-1
action 260, topic: 1
action 260, key: rare
action 260, delay ms: 100
action 260, order of effects: 1
action 260, pause: Effects(0)
action 261, request: work on jobs
action 261, client: redis-1
action 261, queue: ByKey
action 261, order of effects: 3
action 261, pause: PrimaryOnly
action 262, request: work on jobs
action 262, client: topics-2
action 262, order of effects: 2
action 262, pause: Effects(2)
action 263, request: work on jobs
action 263, client: topics-2
action 263, queue: ByKey
action 263, step: fail
action 263, order of effects: 1
action 263, pause: PrimaryOnly
action 264, request: produce in sequence
action 264, all partitions: yes
action 264, codec: zstd
action 264, messages #2: 4
action 264, codec #2: gzip
action 264, more messages #2: 2
action 264, key #2: abc
action 264, bytes #2: 30
action 264, delay ms #2: 100
action 264, key #3: abc
action 264, key #4: foobar
action 264, bytes #4: 30
action 264, delay ms #4: 1500
action 264, at a time #2: yes
action 264, key #5: foobar
action 264, bytes #5: 30
action 264, key #6: abc
action 264, bytes #6: 30
action 264, key #7: abc
action 264, bytes #7: 30
action 264, delay ms #7: 1500
action 264, at a time #3: yes
action 264, messages #3: 4
action 264, codec #3: gzip
action 264, key #8: abc
action 264, bytes #9: 200
action 264, key #10: abc
action 264, delay ms #10: 100
action 264, key #11: abc
action 264, delay ms #11: 5
action 264, at a time #5: yes
action 264, mishap #4: timeout
action 264, key #12: foobar
action 264, bytes #12: 200
action 264, codec #5: snappy
action 264, more messages #4: 2
action 264, key #13: 21
action 264, key #14: 21
action 264, delay ms #14: 100
action 264, key #15: abc
action 264, order of effects: 2
action 264, pause: Effects(2)
action 265, incident: room
action 266, request: grow a topic
action 266, topic: 1
action 266, order of effects: 4
action 266, pause: Milliseconds(4)
action 267, request: produce in sequence
action 267, codec: lz4
action 267, more messages: 5
action 267, key: abc
action 267, bytes: 30
action 267, key #2: abc
action 267, bytes #2: 200
action 267, key #3: rare
action 267, bytes #3: 30
action 267, key #4: abc
action 267, bytes #4: 30
action 267, key #5: 21
action 267, key #6: foobar
action 267, order of effects: 1
action 267, pause: Effects(5)
action 268, request: publish
action 268, client: kafka-2
action 268, topic: 1
action 268, partition: 2
action 268, codec: snappy
action 268, bytes: 30
action 268, delay ms: 100
action 268, order of effects: 2
action 268, pause: Milliseconds(4)
action 259, write in progress to topics/race%3Afrance%232/queues/jobs/log/00000000000000000000.log at 0: 37 bytes done
action 259, start 1, the power fails first: yes
action 259, start 1, disk0, length of topics/__kafka_commits/log/00000000000000000048.log: 1 back from the newest
action 259, start 1, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 259, start 1, disk0, sector 0 of topics/orders/queues/by%20key/watermark: stale (2)
action 259, start 1, disk0, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 259, start 1, disk0, sector 0 of topics/orders/queues/jobs/watermark: stale (2)
action 259, start 1, disk0, length of topics/orders/queues/stream/log/00000000000000000016.log: 1 back from the newest
action 259, start 1, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 259, start 1, disk0, sector 0 of topics/orders%231/queues/stream/watermark: stale
action 259, start 1, disk0, length of topics/race%3Afrance/queues/stream/log/00000000000000000013.log #2: 232 back from the newest
action 259, start 1, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
action 259, start 1, disk0, sector 0 of topics/race%3Afrance/queues/stream/watermark: garbage
action 259, start 1, disk0, garbage in sector 0 of topics/race%3Afrance/queues/stream/watermark: pattern 50392
action 259, start 1, disk0, length of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000011.log #2: 502 back from the newest
action 259, start 1, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000011.log: each by itself
action 259, start 1, disk0, sector 0 of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000011.log: garbage (2)
action 259, start 1, disk0, garbage in sector 0 of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000011.log: pattern 53848
action 259, start 1, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/watermark: each by itself
action 259, start 1, disk0, length of topics/race%3Afrance%231/queues/stream/log/00000000000000000010.log #2: 475 back from the newest
action 259, start 1, disk0, length of topics/race%3Afrance%232/queues/jobs/log/00000000000000000000.log: 1 back from the newest
action 259, start 1, at one of the rarest effects: Some(Kill)
action 259, start 1, after so many: 1
action 269, request: transact in Kafka
action 269, client: kafka-2
action 269, order of effects: 1
action 269, pause: PrimaryOnly
action 270, request: transact
action 270, topic: 1
action 270, partition: 2
action 270, key: 21
action 270, topic #2: 1
action 270, partition #2: 1
action 270, key #2: 21
action 270, tombstone #2: yes
action 270, order of effects: 2
action 271, request: transact
action 271, client: topics-2
action 271, topic: 1
action 271, key: foobar
action 271, delay ms: 1500
action 271, partition #2: 1
action 271, key #2: abc
action 271, bytes #2: 200
action 271, finishes: yes
action 271, order of effects: 4
action 271, pause: Effects(1)
action 272, request: transact in Kafka
action 272, client: kafka-2
action 272, partition: 2
action 272, codec: zstd
action 272, more messages: 1
action 272, bytes: 30
action 272, delay ms: 5
action 272, bytes #2: 200
action 272, order of effects: 1
action 272, pause: PrimaryOnly
action 273, request: grow a topic
action 273, client: topics-2
action 273, topic: 1
action 274, request: follow the leader
action 274, client: kafka-2
action 274, order of effects: 3
action 275, request: work
action 275, client: line-2
action 275, step: reserve
action 275, topic: 1
action 275, partition: 1
action 275, most: 3
action 275, pause: Effects(0)
action 276, request: pause
action 276, topic: 1
action 276, partition: 1
action 276, pause: Effects(0)
action 277, request: work
action 277, step: fail
action 277, most: 3
action 277, wait ms: 3
action 277, order of effects: 1
action 277, pause: PrimaryOnly
action 278, request: transact in Kafka
action 278, order of effects: 4
action 278, pause: Milliseconds(4)
action 279, request: produce in sequence
action 279, partition: 2
action 279, order of effects: 4
action 279, pause: OneIsLate
action 279, effects before it: 1
action 280, request: transact in Kafka
action 280, order of effects: 3
action 281, request: transact in Kafka
action 281, partition: 1
action 281, codec: lz4
action 281, more messages: 2
action 281, key: abc
action 281, bytes: 30
action 281, key #2: abc
action 281, key #3: foobar
action 282, request: publish
action 282, client: topics-1
action 282, partition: 1
action 282, key: abc
action 282, bytes: 200
action 282, order of effects: 3
action 282, pause: WithoutForces
action 283, request: work on jobs
action 283, client: redis-1
action 283, queue: ByKey
action 283, step: reserve
action 283, partition: 1
action 283, most: 3
action 283, order of effects: 1
action 283, pause: Effects(2)
action 284, request: work on jobs
action 284, client: topics-1
action 284, queue: ByKey
action 284, step: cancel
action 284, topic: 1
action 284, from the end: 4
action 284, order of effects: 4
action 285, request: publish
action 285, client: topics-1
action 285, partition: 1
action 285, bytes: 30
action 286, request: publish
action 286, client: kafka-1
action 286, topic: 1
action 286, partition: 1
action 286, key: abc
action 286, bytes: 30
action 286, delay ms: 5
action 286, order of effects: 3
action 287, request: transact
action 287, client: redis-2
action 287, topic: 1
action 287, key: 21
action 287, partition #2: 2
action 287, key #2: abc
action 287, bytes #2: 30
action 287, delay ms #2: 100
action 287, finishes: yes
action 287, partition #3: 2
action 287, order of effects: 4
action 287, pause: Milliseconds(60)
action 288, request: work
action 288, order of effects: 3
action 288, pause: Effects(1)
action 289, request: publish with an id
action 289, client: topics-2
action 289, topic: 1
action 289, partition: 1
action 289, bytes: 30
action 289, text: yes
action 289, pause: PrimaryOnly
action 290, request: pause
action 290, client: topics-1
action 290, topic: 1
action 290, partition: 1
action 291, request: consume in order
action 291, client: topics-1
action 291, partition: 2
action 291, wait ms: 3
action 291, order of effects: 3
action 291, pause: Milliseconds(4)
action 292, request: transact
action 292, client: topics-1
action 292, topic: 1
action 292, partition #2: 2
action 292, bytes #2: 200
action 292, finishes: yes
action 292, order of effects: 2
action 292, pause: Effects(2)
action 293, request: transact
action 293, partition: 1
action 293, messages: 4
action 293, key: 21
action 293, bytes: 200
action 293, delay ms: 5
action 293, key #2: 21
action 293, key #3: abc
action 293, bytes #3: 30
action 293, bytes #4: 200
action 293, topic #2: 1
action 293, partition #2: 1
action 293, key #5: rare
action 293, finishes: yes
action 294, incident: full disk
action 294, sectors left: 2
action 295, request: transact in Kafka
action 295, order of effects: 4
action 295, pause: Effects(2)
action 296, request: work
action 296, client: redis-1
action 296, topic: 1
action 296, partition: 2
action 296, most: 3
action 296, wait ms: 3
action 296, order of effects: 3
action 296, pause: PrimaryOnly
action 297, request: work on jobs
action 297, client: line-2
action 297, queue: ByKey
action 297, order of effects: 1
action 297, pause: Effects(5)
action 298, request: work
action 298, client: topics-2
action 298, order of effects: 2
action 298, pause: Effects(0)
action 299, request: work
action 299, step: fail
action 299, order of effects: 3
action 299, pause: Effects(0)
action 300, request: work on jobs
action 300, client: redis-1
action 300, queue: ByKey
action 300, step: reserve
action 300, topic: 1
action 300, partition: 2
action 300, most: 3
action 300, order of effects: 2
action 300, pause: WithoutForces
action 301, request: consume in order
action 301, most: 3
action 301, order of effects: 3
action 301, pause: PrimaryOnly
action 302, request: follow the leader
action 302, order of effects: 3
action 303, request: publish
action 303, client: topics-2
action 303, topic: 1
action 303, partition: 2
action 303, messages: 4
action 303, key: abc
action 303, key #2: abc
action 303, delay ms #2: 5
action 303, bytes #3: 200
action 303, bytes #4: 30
action 303, order of effects: 4
action 304, request: transact in Kafka
action 304, partition: 2
action 304, messages: 2
action 304, codec: snappy
action 304, more messages: 2
action 304, bytes: 200
action 304, delay ms: 1500
action 304, key #2: abc
action 304, bytes #2: 200
action 304, delay ms #2: 5
action 304, at a time #2: yes
action 304, key #3: foobar
action 304, bytes #3: 30
action 304, delay ms #3: 5
action 304, at a time #3: yes
action 304, key #4: foobar
action 305, request: work
action 305, client: line-2
action 305, order of effects: 1
action 305, pause: Effects(0)
action 306, incident: disconnect
action 307, request: transact in Kafka
action 307, client: kafka-3
action 307, order of effects: 1
action 307, pause: Milliseconds(60)
action 308, request: read dead letters
action 308, topic: 1
action 308, partition: 1
action 308, order of effects: 2
action 309, request: publish
action 309, client: redis-2
action 309, topic: 1
action 309, partition: 2
action 309, key: 21
action 309, bytes: 30
action 309, delay ms: 5
action 309, pause: Effects(2)
action 310, request: publish with an id
action 310, client: topics-1
action 310, topic: 1
action 310, partition: 2
action 310, key: foobar
action 310, bytes: 30
action 310, unforced: Some(Written)
action 310, order of effects: 3
action 310, pause: PrimaryOnly
action 311, request: publish with an id
action 311, partition: 2
action 311, messages: 4
action 311, key: foobar
action 311, bytes: 200
action 311, delay ms: 1500
action 311, bytes #2: 30
action 311, key #3: rare
action 311, bytes #3: 30
action 311, delay ms #4: 100
action 311, unforced: Some(Accepted)
action 311, order of effects: 3
action 311, pause: Effects(0)
action 312, request: transact in Kafka
action 312, order of effects: 4
action 312, pause: Effects(1)
action 313, incident: io error
action 313, at: ForceDir
action 313, after so many: 5
action 314, request: transact in Kafka
action 314, order of effects: 2
action 314, pause: OneIsLate
action 314, effects before it: 5
action 315, request: work
action 315, client: topics-1
action 315, partition: 1
action 315, most: 3
action 315, lease ms: 20
action 315, order of effects: 3
action 315, pause: PrimaryOnly
action 316, incident: a read during a commit
action 316, producer #4: restarts
action 316, timeout ms: 50
action 316, partition: 1
action 316, codec: lz4
action 316, key: foobar
action 317, incident: disconnect
action 318, request: work on jobs
action 318, partition: 2
action 318, pause: WithoutForces
action 319, incident: an end on a full disk
action 319, partition: 1
action 319, codec: snappy
action 319, key: abc
action 319, bytes: 30
action 319, partition #2: 1
action 319, messages #2: 2
action 319, codec #2: lz4
action 319, more messages #2: 2
action 319, key #2: abc
action 319, bytes #2: 30
action 319, key #3: 21
action 319, key #4: abc
action 319, key #5: abc
action 319, delay ms #5: 1500
action 319, at a time: yes
action 319, partition #3: 1
action 319, key #6: foobar
action 319, partition #4: 1
action 319, messages #4: 2
action 319, codec #4: lz4
action 319, bytes #7: 30
action 319, key #8: abc
action 319, topic #5: 1
action 319, partition #5: 2
action 319, messages #5: 2
action 319, key #9: abc
action 319, key #10: abc
action 319, partition #6: 1
action 319, codec #6: gzip
action 319, key #11: abc
action 319, tombstone #10: yes
action 319, topic #7: 1
action 319, partition #7: 1
action 319, messages #7: 4
action 319, codec #7: zstd
action 319, more messages #5: 5
action 319, key #13: abc
action 319, bytes #12: 30
action 319, bytes #13: 200
action 319, key #15: abc
action 319, delay ms #14: 5
action 319, key #16: 21
action 319, bytes #15: 200
action 319, key #17: abc
action 319, bytes #16: 30
action 319, bytes #17: 30
action 319, key #19: foobar
action 319, key #20: 21
action 319, step #8: commit
action 319, topic #8: 1
action 319, partition #8: 2
action 319, codec #8: snappy
action 319, more messages #6: 1
action 319, key #21: 21
action 319, bytes #20: 200
action 319, key #22: 21
action 319, publishes: 10
action 320, request: work on jobs
action 320, queue: ByKey
action 320, partition: 1
action 320, most: 3
action 320, order of effects: 1
action 321, incident: disconnect
action 321, a malformed request: yes
action 321, malformed: length
action 322, request: transact in Kafka
action 322, client: kafka-3
action 322, order of effects: 2
action 322, pause: Effects(1)
action 323, request: transact in Kafka
action 323, client: kafka-3
action 324, request: transact in Kafka
action 324, partition: 2
action 324, key: rare
action 324, bytes: 200
action 324, delay ms: 100
action 324, order of effects: 4
action 324, pause: Effects(5)
action 325, incident: power loss
action 325, at a later effect: yes
action 325, at: Read
action 325, after so many: 4
action 326, request: work on jobs
action 326, client: redis-1
action 326, step: claim
action 326, partition: 1
action 327, request: transact in Kafka
action 327, client: kafka-2
action 327, pause: Effects(2)
action 328, request: work on jobs
action 328, client: topics-2
action 328, queue: ByKey
action 328, lease ms: 20
action 328, order of effects: 1
action 328, pause: Effects(0)
action 329, request: publish
action 329, client: topics-2
action 329, partition: 2
action 329, messages: 4
action 329, key: 21
action 329, key #2: foobar
action 329, bytes #2: 30
action 329, delay ms #2: 1500
action 329, at a time: yes
action 329, key #3: 21
action 329, tombstone #3: yes
action 329, bytes #3: 30
action 329, order of effects: 1
action 329, pause: Milliseconds(60)
action 325, write in progress to topics/__kafka_commits/log/00000000000000000054.log.tmp at 0: 36 bytes done
action 325, disk0, length of topics/__kafka_commits/log/00000000000000000054.log.tmp #2: 8 back from the newest
action 325, disk0, length of topics/__kafka_commits/log/00000000000000000061.log #2: 115 back from the newest
action 325, disk0, length of topics/orders/queues/by%20key/log/00000000000000000012.log: 1 back from the newest
action 325, disk0, length of topics/orders%231/queues/stream/log/00000000000000000027.log #2: 348 back from the newest
action 325, disk0, dirty sectors of topics/orders%231/queues/stream/log/00000000000000000027.log: each by itself
action 325, disk0, dirty sectors of topics/orders%231/watermark: each by itself
action 325, disk0, sector 0 of topics/orders%231/watermark: zero
action 325, disk0, length of topics/orders%232/queues/by%20key/log/00000000000000000000.log: 1 back from the newest
action 325, disk0, length of topics/orders%232/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 325, disk0, dirty sectors of topics/orders%232/watermark: each by itself
action 325, disk0, sector 0 of topics/orders%232/watermark: stale (3)
action 325, disk0, length of topics/race%3Afrance/queues/stream/log/00000000000000000014.log: 1 back from the newest
action 325, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
action 325, disk0, length of topics/race%3Afrance%231/log/00000000000000000046.log: 1 back from the newest
action 325, disk0, length of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000015.log #2: 456 back from the newest
action 325, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000015.log: the first ones new
action 325, disk0, length of topics/race%3Afrance%232/queues/by%20key/log/00000000000000000006.log #2: 392 back from the newest
action 325, disk0, length of topics/race%3Afrance%232/queues/jobs/log/00000000000000000000.log: 1 back from the newest
action 325, disk0, dirty sectors of topics/race%3Afrance%232/queues/jobs/watermark: each by itself
action 325, disk0, sector 0 of topics/race%3Afrance%232/queues/jobs/watermark: old
action 325, disk0, length of topics/race%3Afrance%232/queues/stream/log/00000000000000000000.log #2: 460 back from the newest
action 325, disk0, dirty sectors of topics/race%3Afrance%232/queues/stream/log/00000000000000000000.log: each by itself
action 325, disk0, sector 0 of topics/race%3Afrance%232/queues/stream/log/00000000000000000000.log: stale (6)
action 325, disk0, dirty sectors of topics/race%3Afrance%232/watermark: each by itself
action 325, disk0, sector 0 of topics/race%3Afrance%232/watermark: garbage
action 325, disk0, garbage in sector 0 of topics/race%3Afrance%232/watermark: pattern 56054
action 325, start 1, interrupted: Some(Kill)
action 325, start 1, at a rare effect: yes
action 325, start 1, at: Close
action 325, start 1, after so many: 12
action 330, request: work
action 330, client: topics-2
action 330, topic: 1
action 330, order of effects: 4
action 330, pause: Milliseconds(60)
action 331, request: transact in Kafka
action 331, order of effects: 1
action 331, pause: Effects(2)
action 332, request: produce in sequence
action 332, mishap: timeout
action 333, request: transact in Kafka
action 333, client: kafka-2
action 333, timeout ms: 50
action 333, order of effects: 2
action 334, request: transact in Kafka
action 334, timeout ms: 3000
action 334, order of effects: 4
action 335, request: follow the leader
action 335, topic: 1
action 335, partition: 1
action 335, order of effects: 4
action 335, pause: Effects(5)
action 336, request: transact in Kafka
action 336, client: kafka-2
action 336, partition: 2
action 336, messages: 2
action 336, codec: zstd
action 336, more messages: 2
action 336, key: abc
action 336, delay ms: 100
action 336, at a time: yes
action 336, key #2: abc
action 336, bytes #2: 200
action 336, key #3: abc
action 336, key #4: abc
action 336, bytes #4: 30
action 336, order of effects: 2
action 336, pause: OneIsLate
action 336, effects before it: 2
action 337, request: work on jobs
action 337, client: topics-1
action 337, step: retry
action 337, topic: 1
action 337, wait ms: 3
action 338, request: transact
action 338, client: redis-1
action 338, topic: 1
action 338, partition: 2
action 338, key: foobar
action 338, partition #2: 1
action 338, bytes #2: 30
action 338, finishes: yes
action 338, topic #3: 1
action 338, order of effects: 3
action 338, pause: Milliseconds(4)
action 339, incident: a producer goes on
action 339, client: 1
action 339, steps: 12
action 339, step: commit
action 339, topic: 1
action 339, partition: 1
action 339, codec: gzip
action 339, more messages: 5
action 339, bytes: 30
action 339, key #2: 21
action 339, key #3: abc
action 339, key #4: abc
action 339, bytes #6: 200
action 339, step #3: commit
action 339, topic #2: 1
action 339, partition #2: 2
action 339, messages #2: 4
action 339, codec #2: gzip
action 339, more messages #2: 5
action 339, key #7: foobar
action 339, bytes #7: 200
action 339, delay ms #8: 1500
action 339, key #9: rare
action 339, bytes #9: 30
action 339, delay ms #9: 1500
action 339, delay ms #10: 100
action 339, key #11: rare
action 339, tombstone #6: yes
action 339, bytes #11: 200
action 339, delay ms #11: 1500
action 339, key #13: foobar
action 339, key #14: abc
action 339, bytes #13: 30
action 339, key #15: foobar
action 339, bytes #14: 30
action 339, delay ms #14: 100
action 339, at a time #5: yes
action 339, producer #8: gives up
action 339, topic #3: 1
action 339, partition #3: 1
action 339, messages #3: 4
action 339, codec #3: gzip
action 339, key #16: 21
action 339, bytes #15: 30
action 339, key #17: abc
action 339, key #18: abc
action 339, tombstone #12: yes
action 339, key #19: foobar
action 339, bytes #17: 30
action 339, step #6: commit
action 339, topic #4: 1
action 339, partition #4: 1
action 339, codec #4: snappy
action 339, more messages #4: 2
action 339, key #20: abc
action 339, key #21: 21
action 339, bytes #19: 30
action 339, delay ms #19: 1500
action 339, step #8: abort
action 339, partition #5: 1
action 339, messages #5: 4
action 339, key #23: abc
action 339, key #24: abc
action 339, bytes #22: 30
action 339, key #25: abc
action 339, bytes #23: 30
action 339, key #26: abc
action 339, bytes #24: 30
action 339, step #10: abort
action 340, request: publish with an id
action 340, partition: 2
action 340, messages: 4
action 340, key: abc
action 340, bytes: 30
action 340, key #2: abc
action 340, delay ms #2: 5
action 340, key #3: rare
action 340, key #4: 21
action 340, bytes #4: 200
action 340, unforced: Some(Accepted)
action 340, order of effects: 1
action 340, pause: PrimaryOnly
action 341, request: work
action 341, client: topics-2
action 341, step: reserve
action 341, partition: 1
action 341, most: 3
action 341, lease ms: 20
action 341, order of effects: 4
action 342, request: transact
action 342, partition: 2
action 342, messages: 2
action 342, key: abc
action 342, bytes #2: 200
action 342, partition #2: 1
action 342, key #3: abc
action 342, bytes #3: 200
action 342, finishes: yes
action 342, order of effects: 1
action 342, pause: PrimaryOnly
action 343, request: grow a topic
action 343, topic: 1
action 344, incident: a producer goes on
action 344, steps: 4
action 344, topic: 1
action 344, codec: gzip
action 344, more messages: 5
action 344, key: abc
action 344, delay ms: 5
action 344, key #2: abc
action 344, key #3: abc
action 344, bytes #3: 30
action 344, key #4: 21
action 344, delay ms #4: 100
action 344, key #5: abc
action 344, tombstone #5: yes
action 344, key #6: abc
action 344, topic #2: 1
action 344, messages #2: 4
action 344, codec #2: gzip
action 344, more messages #2: 1
action 344, key #7: abc
action 344, bytes #6: 200
action 344, key #8: 21
action 344, bytes #7: 200
action 344, delay ms #7: 5
action 344, at a time #3: yes
action 344, key #9: 21
action 344, key #10: abc
action 344, bytes #9: 200
action 344, key #11: foobar
action 344, topic #3: 1
action 344, partition #3: 1
action 344, key #12: abc
action 344, bytes #11: 30
action 344, topic #4: 1
action 344, partition #4: 2
action 344, messages #4: 4
action 344, key #13: 21
action 344, bytes #12: 30
action 344, key #14: 21
action 344, key #15: abc
action 344, key #16: abc
action 344, bytes #15: 30
action 344, delay ms #15: 100
action 344, at a time #4: yes
action 345, request: consume in order
action 345, client: line-2
action 345, step: seek
action 345, offset: end
action 345, wait ms: 3
action 345, order of effects: 4
action 345, pause: Effects(0)
action 346, request: follow the leader
action 346, topic: 1
action 346, partition: 1
action 346, pause: PrimaryOnly
action 347, request: work on jobs
action 347, client: topics-2
action 347, topic: 1
action 347, partition: 1
action 347, order of effects: 2
action 347, pause: Milliseconds(4)
action 348, request: read
action 348, client: topics-2
action 348, partition: 1
action 348, most: 3
action 348, offset: near the end
action 348, pause: PrimaryOnly
action 349, request: follow the leader
action 349, client: kafka-2
action 349, order of effects: 3
action 349, pause: Milliseconds(4)
action 350, incident: copy ahead
action 351, request: pause
action 351, order of effects: 4
action 351, pause: Milliseconds(60)
action 352, request: transact in Kafka
action 352, topic: 1
action 352, key: abc
action 352, order of effects: 4
action 353, request: work on jobs
action 353, client: topics-2
action 353, queue: ByKey
action 353, step: fail
action 353, partition: 1
action 353, most: 3
action 353, order of effects: 4
action 353, pause: Effects(1)
action 354, incident: io error
action 354, at: Remove
action 355, request: pause
action 355, client: topics-2
action 355, partition: 1
action 356, request: follow the leader
action 356, client: kafka-2
action 356, topic: 1
action 356, partition: 2
action 356, order of effects: 1
action 356, pause: PrimaryOnly
action 357, request: produce in sequence
action 357, partition: 1
action 357, mishap: resends
action 357, order of effects: 1
action 354, it: fails, but is done
action 358, request: publish
action 358, client: redis-1
action 358, topic: 1
action 358, partition: 1
action 358, key: 21
action 358, pause: PrimaryOnly
action 359, request: publish
action 359, partition: 1
action 359, key: abc
action 359, bytes: 200
action 359, delay ms: 1500
action 359, order of effects: 3
action 360, request: work on jobs
action 360, client: topics-2
action 360, queue: ByKey
action 360, step: fail
action 360, order of effects: 1
action 360, pause: PrimaryOnly
action 361, request: transact in Kafka
action 361, client: kafka-2
action 361, codec: gzip
action 361, more messages: 5
action 361, key: 21
action 361, bytes: 30
action 361, key #2: foobar
action 361, bytes #2: 30
action 361, delay ms #2: 5
action 361, key #3: abc
action 361, bytes #3: 200
action 361, key #4: abc
action 361, bytes #4: 30
action 361, key #5: abc
action 361, bytes #5: 200
action 361, key #6: foobar
action 361, order of effects: 3
action 362, incident: a producer goes on
action 362, client: 1
action 362, steps: 4
action 362, codec #2: snappy
action 362, more messages: 2
action 362, key #2: abc
action 362, key #3: rare
action 362, key #4: abc
action 362, bytes #4: 30
action 362, topic #3: 1
action 362, key #5: abc
action 362, bytes #5: 200
action 363, request: transact in Kafka
action 363, producer: restarts
action 363, order of effects: 3
action 363, pause: Effects(0)
action 364, request: pause
action 364, client: topics-2
action 364, topic: 1
action 364, partition: 1
action 365, request: publish
action 365, messages: 4
action 365, key: 21
action 365, key #2: 21
action 365, bytes #2: 30
action 365, delay ms #2: 5
action 365, at a time: yes
action 365, key #3: foobar
action 365, bytes #3: 200
action 365, delay ms #4: 5
action 365, at a time #2: yes
action 365, pause: PrimaryOnly
action 366, request: work on jobs
action 366, client: redis-2
action 366, queue: ByKey
action 366, step: reserve
action 366, topic: 1
action 366, most: 3
action 366, lease ms: 20
action 366, order of effects: 1
action 367, request: work on jobs
action 367, queue: ByKey
action 367, step: fail
action 367, topic: 1
action 367, partition: 2
action 367, most: 1
action 367, lease ms: 20
action 367, pause: Effects(5)
action 368, request: work
action 368, client: topics-1
action 368, step: fail
action 368, partition: 1
action 368, most: 3
action 368, order of effects: 2
action 369, incident: a producer goes on
action 369, client: 2
action 369, steps: 4
action 369, step: abort
action 369, topic: 1
action 369, partition: 2
action 369, codec: zstd
action 369, more messages: 1
action 369, key: abc
action 369, bytes: 30
action 369, key #2: abc
action 369, partition #2: 2
action 369, codec #2: gzip
action 370, request: read dead letters
action 370, client: topics-1
action 370, topic: 1
action 371, request: set a record rule
action 371, topic: 1
action 372, request: work
action 372, client: redis-1
action 372, step: claim
action 372, partition: 1
action 372, most: 3
action 372, order of effects: 1
action 372, pause: Effects(2)
action 373, incident: io error
action 373, at: Force
action 373, after so many: 1
action 374, incident: power loss
action 374, at a later effect: yes
action 374, at a rare effect: yes
action 374, after so many: 5
action 375, request: transact in Kafka
action 375, topic: 1
action 375, messages: 2
action 375, key: 21
action 375, bytes: 30
action 375, order of effects: 4
action 375, pause: Effects(5)
action 376, request: pause
action 376, client: topics-1
action 376, topic: 1
action 377, request: produce in sequence
action 377, client: kafka-2
action 377, topic: 1
action 377, mishap: timeout
action 377, codec: zstd
action 377, more messages: 2
action 377, key: 21
action 377, bytes: 30
action 377, bytes #2: 30
action 377, delay ms #2: 100
action 377, at a time: yes
action 377, key #3: abc
action 377, bytes #3: 30
action 377, order of effects: 2
action 378, request: work
action 378, topic: 1
action 378, most: 1
action 378, wait ms: 3
action 378, order of effects: 3
action 378, pause: OneIsLate
action 378, effects before it: 9
action 379, request: publish
action 379, partition: 1
action 379, key: abc
action 379, bytes: 200
action 379, delay ms: 100
action 379, unforced: Some(Written)
action 379, pause: Effects(1)
action 380, request: work on jobs
action 380, client: redis-1
action 380, queue: ByKey
action 380, partition: 1
action 380, most: 3
action 380, order of effects: 4
action 380, pause: Effects(2)
action 381, request: publish with an id
action 381, client: topics-1
action 381, topic: 1
action 381, key: foobar
action 381, bytes: 30
action 381, order of effects: 4
action 381, pause: Milliseconds(4)
action 382, request: work on jobs
action 382, client: redis-1
action 382, step: reserve
action 382, topic: 1
action 382, most: 3
action 382, order of effects: 2
action 382, pause: Effects(5)
action 383, request: transact in Kafka
action 383, client: kafka-3
action 383, partition: 1
action 383, messages: 2
action 383, bytes: 200
action 383, order of effects: 1
action 384, request: set a record rule
action 384, topic: 1
action 385, request: work on jobs
action 385, queue: ByKey
action 385, step: cancel
action 385, topic: 1
action 385, partition: 2
action 385, from the end: 2
action 385, wait ms: 3
action 385, order of effects: 4
action 386, request: pause
action 386, client: topics-1
action 387, request: publish
action 387, client: kafka-3
action 387, codec: lz4
action 387, more messages: 2
action 387, key: foobar
action 387, delay ms: 5
action 387, key #2: foobar
action 387, bytes #2: 30
action 387, bytes #3: 30
action 387, order of effects: 3
action 387, pause: Effects(2)
action 388, request: publish
action 388, client: topics-2
action 388, topic: 1
action 388, partition: 2
action 388, key: foobar
action 388, delay ms: 100
action 388, order of effects: 1
action 389, request: publish with an id
action 389, client: topics-2
action 389, topic: 1
action 389, partition: 1
action 389, repeats: Some(5)
action 390, incident: a producer goes on
action 390, client: 1
action 390, steps: 4
action 390, step: commit
action 390, topic: 1
action 390, codec: snappy
action 390, delay ms: 5
action 390, step #3: commit
action 390, messages #2: 2
action 390, codec #2: snappy
action 390, bytes #2: 200
action 390, delay ms #2: 100
action 390, at a time #2: yes
action 390, key #3: foobar
action 390, bytes #3: 30
action 390, delay ms #3: 1500
action 391, request: publish with an id
action 391, client: topics-1
action 391, partition: 1
action 391, messages: 4
action 391, key: foobar
action 391, bytes: 200
action 391, delay ms: 100
action 391, key #2: 21
action 391, bytes #2: 30
action 391, bytes #3: 30
action 391, key #4: abc
action 391, text: yes
action 391, order of effects: 3
action 391, pause: Effects(2)
action 392, request: follow the leader
action 392, client: kafka-2
action 392, order of effects: 1
action 392, pause: Effects(2)
action 393, request: transact in Kafka
action 393, order of effects: 4
action 393, pause: WithoutForces
action 394, request: publish with an id
action 394, client: topics-1
action 394, topic: 1
action 394, partition: 2
action 394, key: 21
action 394, bytes: 200
action 394, order of effects: 2
action 395, request: work
action 395, partition: 1
action 395, most: 1
action 395, lease ms: 20
action 395, wait ms: 3
action 396, request: transact in Kafka
action 396, client: kafka-2
action 396, step: commit
action 396, order of effects: 3
action 397, incident: io error
action 397, at: Force
action 398, request: produce in sequence
action 398, topic: 1
action 398, partition: 1
action 398, order of effects: 4
action 398, pause: Effects(0)
action 399, request: work
action 399, client: redis-1
action 399, order of effects: 1
action 399, pause: Effects(0)
action 400, request: pause
action 400, client: topics-2
action 400, partition: 2
action 401, request: consume in order
action 401, client: topics-1
action 401, most: 1
action 397, it: drops its pages
action 401, start 1, at one of the rarest effects: Some(IoError)
action 401, start 1, after so many: 2
action 402, request: transact in Kafka
action 402, step: commit
action 402, order of effects: 2
action 403, request: publish
action 403, client: redis-2
action 403, topic: 1
action 403, partition: 1
action 403, key: abc
action 403, order of effects: 1
action 403, pause: PrimaryOnly
action 404, request: transact
action 404, client: line-2
action 404, partition: 2
action 404, key: foobar
action 404, bytes: 30
action 404, delay ms: 5
action 404, partition #2: 2
action 404, messages #2: 4
action 404, key #2: rare
action 404, bytes #2: 200
action 404, delay ms #2: 1500
action 404, at a time #2: yes
action 404, key #3: abc
action 404, bytes #3: 30
action 404, delay ms #3: 5
action 404, key #4: abc
action 404, bytes #4: 200
action 404, delay ms #4: 5
action 404, at a time #4: yes
action 404, key #5: abc
action 404, bytes #5: 30
action 404, finishes: yes
action 404, partition #3: 2
action 404, order of effects: 1
action 405, request: work
action 405, client: redis-2
action 405, step: take
action 405, partition: 2
action 405, most: 3
action 405, wait ms: 3
action 405, order of effects: 1
action 406, request: transact in Kafka
action 406, client: kafka-3
action 406, order of effects: 2
action 407, request: pause
action 407, client: topics-2
action 407, partition: 1
action 408, request: work
action 408, client: topics-1
action 408, step: fail
action 408, topic: 1
action 408, partition: 2
action 408, most: 1
action 408, order of effects: 3
action 409, request: publish
action 409, client: line-2
action 409, partition: 1
action 409, key: 21
action 409, bytes: 30
action 409, order of effects: 3
action 410, request: work on jobs
action 410, client: topics-2
action 410, topic: 1
action 410, partition: 2
action 410, most: 3
action 411, request: transact in Kafka
action 411, client: kafka-3
action 411, partition: 2
action 411, codec: lz4
action 411, more messages: 2
action 411, bytes: 30
action 411, key #2: 21
action 411, key #3: abc
action 411, bytes #3: 30
action 411, delay ms #3: 1500
action 411, at a time: yes
action 411, order of effects: 4
action 412, request: pause
action 412, client: topics-1
action 412, topic: 1
action 412, partition: 1
action 413, request: publish
action 413, client: kafka-1
action 413, topic: 1
action 413, partition: 2
action 413, key: abc
action 413, order of effects: 4
action 413, pause: Effects(0)
action 414, incident: takeover
action 415, request: work on jobs
action 415, queue: ByKey
action 415, partition: 1
action 415, lease ms: 20
action 415, order of effects: 3
action 415, pause: Effects(0)
action 416, request: transact
action 416, client: redis-2
action 416, key: rare
action 416, partition #2: 2
action 416, delay ms #2: 1500
action 416, at a time: yes
action 416, finishes: yes
action 416, topic #3: 1
action 416, order of effects: 1
action 417, request: work on jobs
action 417, client: line-2
action 417, topic: 1
action 417, order of effects: 2
action 417, pause: WithoutForces
action 418, request: publish
action 418, client: redis-2
action 418, topic: 1
action 418, partition: 1
action 418, order of effects: 1
action 418, pause: Effects(5)
action 419, request: publish
action 419, client: topics-1
action 419, topic: 1
action 419, key: 21
action 419, bytes: 200
action 419, delay ms: 1500
action 419, at a time: yes
action 419, by key: yes
action 419, order of effects: 4
action 419, pause: PrimaryOnly
action 420, request: publish
action 420, client: kafka-1
action 420, partition: 1
action 420, messages: 4
action 420, codec: gzip
action 420, more messages: 2
action 420, key: 21
action 420, bytes: 30
action 420, delay ms: 5
action 420, at a time: yes
action 420, bytes #2: 200
action 420, key #3: abc
action 420, bytes #3: 30
action 420, key #4: abc
action 420, key #5: 21
action 420, key #6: 21
action 420, bytes #6: 200
action 420, delay ms #6: 100
action 420, order of effects: 4
action 420, pause: Effects(2)
action 421, request: work
action 421, step: fail
action 421, partition: 2
action 421, most: 3
action 421, pause: Effects(0)
action 422, request: work
action 422, client: redis-2
action 422, partition: 2
action 422, order of effects: 4
action 422, pause: Effects(5)
action 423, request: transact
action 423, client: redis-1
action 423, key: abc
action 423, delay ms: 1500
action 423, at a time: yes
action 423, topic #2: 1
action 423, partition #2: 2
action 423, key #2: 21
action 423, finishes: yes
action 423, partition #3: 2
action 423, order of effects: 1
action 423, pause: Effects(2)
action 424, incident: power loss
action 424, at a later effect: yes
action 424, at: Rename
action 424, after so many: 4
action 425, request: work
action 425, topic: 1
action 425, partition: 1
action 425, most: 3
action 425, pause: Effects(1)
action 426, request: publish
action 426, partition: 1
action 426, key: rare
action 426, bytes: 200
action 426, order of effects: 4
action 427, request: consume in order
action 427, client: topics-1
action 427, topic: 1
action 427, partition: 2
action 427, most: 3
action 427, pause: Milliseconds(4)
action 428, request: follow the leader
action 428, order of effects: 1
action 429, request: publish
action 429, client: topics-1
action 429, topic: 1
action 429, partition: 1
action 429, messages: 2
action 429, key: 21
action 429, bytes: 30
action 429, delay ms: 100
action 429, at a time: yes
action 429, key #2: abc
action 429, bytes #2: 30
action 429, order of effects: 1
action 429, pause: Milliseconds(1200)
action 424, disk0, length of topics/orders/log/00000000000000000063.log #2: 417 back from the newest
action 424, disk0, dirty sectors of topics/orders/log/00000000000000000063.log: each by itself
action 424, disk0, sector 0 of topics/orders/log/00000000000000000063.log: stale (2)
action 424, disk0, length of topics/orders/queues/by%20key/log/00000000000000000021.log #2: 71 back from the newest
action 424, disk0, dirty sectors of topics/orders/queues/by%20key/log/00000000000000000021.log: each by itself
action 424, disk0, sector 0 of topics/orders/queues/by%20key/log/00000000000000000021.log: garbage (3)
action 424, disk0, garbage in sector 0 of topics/orders/queues/by%20key/log/00000000000000000021.log: pattern 65345
action 424, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 424, disk0, sector 0 of topics/orders/queues/by%20key/watermark: zero
action 424, disk0, length of topics/orders/queues/jobs/log/00000000000000000016.log #2: 20 back from the newest
action 424, disk0, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 424, disk0, sector 0 of topics/orders/queues/jobs/watermark: zero
action 424, disk0, length of topics/orders/queues/stream/log/00000000000000000032.log: 1 back from the newest
action 424, disk0, dirty sectors of topics/orders/queues/stream/log/00000000000000000032.log: each by itself
action 424, disk0, length of topics/orders%231/log/00000000000000000101.log: 1 back from the newest
action 424, disk0, length of topics/orders%231/queues/by%20key/log/00000000000000000033.log #2: 98 back from the newest
action 424, disk0, dirty sectors of topics/orders%231/queues/by%20key/log/00000000000000000033.log: each by itself
action 424, disk0, sector 0 of topics/orders%231/queues/by%20key/log/00000000000000000033.log: garbage
action 424, disk0, garbage in sector 0 of topics/orders%231/queues/by%20key/log/00000000000000000033.log: pattern 56770
action 424, disk0, dirty sectors of topics/orders%231/queues/by%20key/watermark: each by itself
action 424, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 424, disk0, sector 0 of topics/orders%231/queues/stream/watermark: stale
action 424, disk0, dirty sectors of topics/orders%232/queues/by%20key/watermark: each by itself
action 424, disk0, sector 0 of topics/orders%232/queues/by%20key/watermark: zero
action 424, disk0, dirty sectors of topics/orders%232/queues/stream/log/00000000000000000006.log: the first ones new
action 424, disk0, new sectors of topics/orders%232/queues/stream/log/00000000000000000006.log: all but the last 1
action 424, disk0, dirty sectors of topics/orders%232/queues/stream/watermark: each by itself
action 424, disk0, sector 0 of topics/orders%232/queues/stream/watermark: old
action 424, disk0, length of topics/race%3Afrance/log/00000000000000000076.log #2: 252 back from the newest
action 424, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: 1 back from the newest
action 424, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000039.log: 1 back from the newest
action 424, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000032.log: each by itself
action 424, disk0, sector 3 of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000032.log: stale (3)
action 424, disk0, length of topics/race%3Afrance%231/queues/jobs/log/00000000000000000027.log #2: 380 back from the newest
action 424, disk0, length of topics/race%3Afrance%231/queues/stream/log/00000000000000000027.log: 1 back from the newest
action 424, disk0, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 424, disk0, sector 0 of topics/race%3Afrance%231/watermark: garbage
action 424, disk0, garbage in sector 0 of topics/race%3Afrance%231/watermark: pattern 6401
action 424, disk0, dirty sectors of topics/race%3Afrance%232/queues/stream/watermark: each by itself
action 424, disk0, sector 0 of topics/race%3Afrance%232/queues/stream/watermark: stale (2)
action 424, disk0, dirty sectors of topics/race%3Afrance%232/watermark: each by itself
action 424, disk0, sector 0 of topics/race%3Afrance%232/watermark: stale (3)
action 424, start 1, interrupted: Some(Kill)
action 424, start 1, within: 8
action 424, start 1, at a tender spot: yes
action 424, start 1, spot: (Write, .log)
action 424, start 1, after so many: 1
action 430, request: work
action 430, client: topics-2
action 430, topic: 1
action 430, partition: 1
action 430, most: 3
action 430, order of effects: 1
action 430, pause: Effects(2)
action 431, request: transact in Kafka
action 431, client: kafka-3
action 431, step: abort
action 431, order of effects: 2
action 431, pause: PrimaryOnly
action 424, start 1, write in progress to topics/.commit/watermark at 4096: 24 bytes done
action 424, start 1, write in progress to topics/orders%232/producers.tmp at 0: 295 bytes done
action 432, request: transact in Kafka
action 432, client: kafka-3
action 433, incident: a producer goes on
action 433, client: 2
action 433, topic: 1
action 433, partition: 1
action 433, messages: 4
action 433, key: 21
action 433, delay ms: 5
action 433, at a time: yes
action 433, key #2: abc
action 433, key #3: rare
action 433, bytes #3: 30
action 433, key #4: foobar
action 433, bytes #4: 30
action 434, request: work on jobs
action 434, client: redis-1
action 434, queue: ByKey
action 434, most: 1
action 434, order of effects: 2
action 435, request: work
action 435, topic: 1
action 435, partition: 1
action 435, most: 1
action 435, lease ms: 20
action 435, wait ms: 3
action 435, order of effects: 2
action 435, pause: Milliseconds(4)
action 436, incident: takeover
action 437, request: publish with an id
action 437, client: topics-2
action 437, topic: 1
action 437, repeats: Some(5)
action 438, request: publish with an id
action 438, partition: 1
action 438, bytes: 200
action 438, delay ms: 100
action 438, at a time: yes
action 438, order of effects: 1
action 439, request: transact in Kafka
action 439, partition: 2
action 439, key: foobar
action 439, bytes: 30
action 439, order of effects: 4
action 440, request: follow the leader
action 440, client: kafka-2
action 440, topic: 1
action 440, order of effects: 3
action 440, pause: Effects(0)
action 441, request: work
action 441, step: reserve
action 441, topic: 1
action 441, partition: 1
action 441, lease ms: 20
action 441, order of effects: 1
action 441, pause: PrimaryOnly
action 442, request: follow the leader
action 442, topic: 1
action 442, order of effects: 4
action 442, pause: Effects(2)
action 443, request: transact in Kafka
action 443, client: kafka-3
action 443, step: commit
action 443, order of effects: 1
action 443, pause: Effects(1)
action 444, request: transact
action 444, partition: 1
action 444, key: 21
action 444, delay ms: 1500
action 444, at a time: yes
action 444, topic #2: 1
action 444, partition #2: 2
action 444, key #2: abc
action 444, bytes #2: 30
action 444, order of effects: 3
action 444, pause: WithoutForces
action 445, request: work on jobs
action 445, client: redis-2
action 445, queue: ByKey
action 445, partition: 2
action 445, most: 3
action 445, order of effects: 4
action 445, pause: WithoutForces
action 446, request: follow the leader
action 446, client: kafka-2
action 446, topic: 1
action 446, partition: 1
action 446, order of effects: 3
action 446, pause: Milliseconds(4)
action 447, request: work on jobs
action 447, client: redis-1
action 447, queue: ByKey
action 447, step: reserve
action 447, topic: 1
action 447, partition: 1
action 447, most: 1
action 447, order of effects: 4
action 447, pause: PrimaryOnly
action 448, request: publish
action 448, client: topics-1
action 448, topic: 1
action 448, key: abc
action 448, by key: yes
action 448, order of effects: 4
action 449, request: produce in sequence
action 449, topic: 1
action 449, partition: 2
action 449, messages: 2
action 449, bytes: 30
action 449, key #2: foobar
action 449, bytes #2: 200
action 449, order of effects: 4
action 450, request: transact in Kafka
action 450, client: kafka-3
action 450, topic: 1
action 450, codec: lz4
action 450, more messages: 1
action 450, key: 21
action 450, bytes: 30
action 450, key #2: abc
action 450, pause: Effects(2)
action 451, request: transact in Kafka
action 451, client: kafka-3
action 452, incident: a producer goes on
action 452, client: 2
action 452, producer: gives up
action 453, request: work on jobs
action 453, client: redis-2
action 453, queue: ByKey
action 454, request: pause
action 454, partition: 2
action 454, order of effects: 3
action 454, pause: PrimaryOnly
action 455, request: work
action 455, client: line-2
action 455, partition: 1
action 455, most: 3
action 455, wait ms: 3
action 455, order of effects: 1
action 455, pause: PrimaryOnly
action 456, request: consume in order
action 456, client: line-2
action 456, partition: 1
action 456, most: 3
action 456, wait ms: 3
action 456, order of effects: 1
action 457, incident: disconnect
action 458, request: publish
action 458, client: kafka-1
action 458, key: rare
action 458, bytes: 30
action 458, delay ms: 1500
action 458, pause: PrimaryOnly
action 459, request: work
action 459, client: redis-1
action 459, most: 3
action 459, order of effects: 3
action 459, pause: OneIsLate
action 459, effects before it: 3
action 460, request: transact in Kafka
action 460, order of effects: 3
action 460, pause: Milliseconds(4)
action 461, request: transact in Kafka
action 461, client: kafka-2
action 461, partition: 2
action 461, key: abc
action 461, bytes: 200
action 461, order of effects: 3
action 462, request: follow the leader
action 462, client: kafka-3
action 462, order of effects: 2
action 462, pause: Effects(0)
action 463, request: transact in Kafka
action 463, client: kafka-2
action 463, order of effects: 4
action 464, request: publish
action 464, client: kafka-1
action 464, messages: 2
action 464, key: foobar
action 464, delay ms: 100
action 464, at a time: yes
action 464, bytes #2: 30
action 464, pause: PrimaryOnly
action 465, request: work on jobs
action 465, queue: ByKey
action 465, step: retry
action 465, partition: 1
action 465, wait ms: 3
action 465, order of effects: 4
action 466, request: consume in order
action 466, client: line-2
action 466, partition: 2
action 466, order of effects: 1
action 467, request: transact in Kafka
action 467, client: kafka-3
action 467, topic: 1
action 467, partition: 1
action 467, messages: 2
action 467, bytes: 30
action 467, key #2: foobar
action 467, bytes #2: 200
action 467, order of effects: 3
action 468, request: transact
action 468, partition: 2
action 468, messages: 4
action 468, key: abc
action 468, key #2: abc
action 468, key #3: 21
action 468, bytes #3: 30
action 468, key #4: foobar
action 468, topic #2: 1
action 468, key #5: foobar
action 468, tombstone #5: yes
action 468, finishes: yes
action 468, order of effects: 2
action 468, pause: Effects(2)
action 469, request: work on jobs
action 469, client: redis-1
action 469, queue: ByKey
action 469, order of effects: 2
action 469, pause: Effects(1)
action 470, request: transact in Kafka
action 470, messages: 4
action 470, codec: lz4
action 470, more messages: 1
action 470, key: 21
action 470, bytes: 30
action 470, key #2: abc
action 470, bytes #2: 200
action 470, key #3: foobar
action 470, key #4: rare
action 470, bytes #4: 30
action 470, delay ms #4: 5
action 470, key #5: abc
action 470, bytes #5: 200
action 470, order of effects: 4
action 470, pause: PrimaryOnly
action 471, request: consume in order
action 471, partition: 2
action 471, wait ms: 3
action 471, order of effects: 3
action 471, pause: PrimaryOnly
action 472, request: consume in order
action 472, most: 3
action 472, order of effects: 4
action 473, request: work on jobs
action 473, step: fail
action 473, topic: 1
action 473, partition: 1
action 473, lease ms: 20
action 473, pause: Effects(5)
action 474, incident: io error
action 474, at: Force
action 474, after so many: 5
action 475, request: work on jobs
action 475, step: fail
action 475, order of effects: 4
action 475, pause: Effects(1)
action 476, request: transact
action 476, client: topics-2
action 476, partition: 2
action 476, messages: 4
action 476, bytes: 200
action 476, key #2: abc
action 476, bytes #2: 30
action 476, key #3: rare
action 476, key #4: abc
action 476, topic #2: 1
action 476, delay ms #5: 100
action 476, finishes: yes
action 476, order of effects: 3
action 476, pause: Effects(2)
action 477, incident: kill
action 477, start 1, interrupted: Some(PowerLoss)
action 477, start 1, within: 8
action 477, start 1, at a tender spot: yes
action 477, start 1, spot: (ForceDir, topics)
action 477, start 1, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 477, start 1, disk0, sector 0 of topics/orders/queues/by%20key/watermark: stale (2)
action 477, start 1, disk0, dirty sectors of topics/orders%232/queues/stream/watermark: each by itself
action 477, start 1, disk0, sector 0 of topics/orders%232/queues/stream/watermark: stale
action 477, start 1, disk0, dirty sectors of topics/orders%232/watermark: each by itself
action 477, start 1, disk0, sector 0 of topics/orders%232/watermark: stale (2)
action 477, start 1, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
action 477, start 1, disk0, sector 0 of topics/race%3Afrance/queues/stream/watermark: zero
action 477, start 1, disk0, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 477, start 1, disk0, sector 0 of topics/race%3Afrance/watermark: stale (5)
action 477, start 1, disk0, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 477, start 1, disk0, sector 0 of topics/race%3Afrance%231/watermark: zero
action 477, start 1, disk0, dirty sectors of topics/race%3Afrance%232/queues/stream/watermark: each by itself
action 477, start 1, disk0, sector 0 of topics/race%3Afrance%232/queues/stream/watermark: zero
action 477, start 2, the power fails first: yes
action 477, start 2, interrupted: Some(Kill)
action 477, start 2, within: 8
action 477, start 2, at a tender spot: yes
action 477, start 2, spot: (Force, .log)
action 477, start 2, after so many: 2
action 478, request: publish
action 478, partition: 1
action 478, key: abc
action 478, bytes: 200
action 478, order of effects: 2
action 478, pause: Effects(0)
action 479, request: publish with an id
action 479, client: topics-1
action 479, topic: 1
action 479, partition: 1
action 479, repeats: Some(0)
action 479, order of effects: 2
action 480, request: produce in sequence
action 480, order of effects: 4
action 481, request: produce in sequence
action 481, partition: 2
action 481, key: foobar
action 481, bytes: 200
action 481, order of effects: 4
action 481, pause: WithoutForces
action 482, request: consume in order
action 482, client: topics-1
action 482, topic: 1
action 482, partition: 2
action 482, step: fetch
action 482, most: 3
action 482, order of effects: 4
action 482, pause: Effects(0)
action 483, request: work on jobs
action 483, client: topics-2
action 483, topic: 1
action 483, partition: 2
action 483, most: 3
action 483, order of effects: 1
action 483, pause: WithoutForces
action 484, request: transact in Kafka
action 484, client: kafka-2
action 484, partition: 1
action 484, codec: gzip
action 484, key: foobar
action 484, bytes: 30
action 484, delay ms: 100
action 484, order of effects: 2
action 484, pause: Effects(1)
action 485, request: work on jobs
action 485, client: topics-1
action 485, step: fail
action 485, topic: 1
action 485, partition: 1
action 485, most: 3
action 485, lease ms: 20
action 485, pause: Effects(5)
action 486, request: transact in Kafka
action 486, client: kafka-2
action 487, incident: takeover
action 488, incident: power loss
action 488, at a later effect: yes
action 488, at: Remove
action 489, incident: disconnect
action 490, incident: power loss
action 490, disk0, length of topics/__kafka_commits/log/00000000000000000101.log #2: 495 back from the newest
action 490, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 490, disk0, sector 0 of topics/orders/queues/by%20key/watermark: stale (2)
action 490, disk0, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 490, disk0, sector 0 of topics/orders/queues/jobs/watermark: old
action 490, disk0, dirty sectors of topics/orders/watermark: each by itself
action 490, disk0, sector 0 of topics/orders/watermark: stale (2)
action 490, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 490, disk0, sector 0 of topics/orders%231/queues/stream/watermark: old
action 490, disk0, dirty sectors of topics/orders%232/watermark: each by itself
action 490, disk0, sector 0 of topics/orders%232/watermark: stale (3)
action 490, disk0, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
action 490, disk0, sector 0 of topics/race%3Afrance/queues/by%20key/watermark: old
action 490, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000039.log #2: 190 back from the newest
action 490, disk0, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 490, disk0, sector 0 of topics/race%3Afrance/watermark: stale (3)
action 490, disk0, length of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000035.log #2: 79 back from the newest
action 490, disk0, length of topics/race%3Afrance%231/queues/jobs/log/00000000000000000028.log #2: 136 back from the newest
action 490, disk0, length of topics/race%3Afrance%231/queues/stream/log/00000000000000000035.log: 1 back from the newest
action 490, disk0, dirty sectors of topics/race%3Afrance%231/queues/stream/watermark: each by itself
action 490, disk0, sector 0 of topics/race%3Afrance%231/queues/stream/watermark: stale
action 490, disk0, dirty sectors of topics/race%3Afrance%232/queues/jobs/watermark: each by itself
action 490, disk0, sector 0 of topics/race%3Afrance%232/queues/jobs/watermark: zero
action 490, disk0, dirty sectors of topics/race%3Afrance%232/queues/stream/watermark: each by itself
action 490, disk0, sector 0 of topics/race%3Afrance%232/queues/stream/watermark: stale (2)
action 490, disk0, dirty sectors of topics/race%3Afrance%232/watermark: each by itself
action 490, start 1, at one of the rarest effects: Some(PowerLoss)
action 490, start 1, after so many: 1
action 491, request: publish
action 491, client: topics-2
action 491, topic: 1
action 491, partition: 1
action 491, messages: 4
action 491, bytes: 200
action 491, key #2: abc
action 491, key #3: foobar
action 491, key #4: 21
action 491, bytes #4: 200
action 491, order of effects: 1
action 491, pause: Milliseconds(60)
action 492, request: work on jobs
action 492, topic: 1
action 492, partition: 1
action 492, lease ms: 20
action 492, pause: Effects(2)
action 493, request: transact
action 493, client: topics-1
action 493, partition: 2
action 493, key: abc
action 493, tombstone: yes
action 493, messages #2: 4
action 493, key #2: 21
action 493, key #3: 21
action 493, bytes #2: 30
action 493, delay ms #2: 5
action 493, key #4: abc
action 493, delay ms #3: 100
action 493, key #5: foobar
action 493, bytes #4: 30
action 493, finishes: yes
action 493, topic #3: 1
action 493, order of effects: 1
action 493, pause: Effects(5)
action 494, request: transact
action 494, client: topics-2
action 494, partition: 2
action 494, key: abc
action 494, bytes: 30
action 494, key #2: 21
action 494, order of effects: 4
action 494, pause: Effects(0)
action 495, request: work on jobs
action 495, client: topics-2
action 495, queue: ByKey
action 495, step: fail
action 495, most: 3
action 495, order of effects: 2
action 496, request: publish with an id
action 496, partition: 1
action 496, key: foobar
action 496, bytes: 30
action 496, delay ms: 100
action 496, at a time: yes
action 496, text: yes
action 496, order of effects: 3
action 496, pause: Effects(5)
action 497, request: work on jobs
action 497, client: redis-1
action 497, queue: ByKey
action 497, topic: 1
action 497, partition: 2
action 497, most: 1
action 497, order of effects: 3
action 498, request: follow the leader
action 498, client: kafka-2
action 498, topic: 1
action 498, partition: 2
action 498, order of effects: 3
action 499, request: publish
action 499, topic: 1
action 499, partition: 1
action 499, messages: 2
action 499, key: foobar
action 499, key #2: abc
action 500, request: grow a topic
action 500, client: line-2
action 501, request: publish
action 501, client: topics-1
action 501, topic: 1
action 501, bytes: 30
action 501, delay ms: 100
action 501, at a time: yes
action 501, order of effects: 3
action 502, request: work on jobs
action 502, client: redis-1
action 502, topic: 1
action 502, order of effects: 1
action 502, pause: Effects(2)
action 503, incident: power loss
action 503, at a later effect: yes
action 503, at: Force
action 503, after so many: 4
action 504, incident: power loss
action 504, at a later effect: yes
action 504, at a rare effect: yes
action 504, at: RemoveDir
action 505, incident: power loss
action 505, disk0, length of topics/__kafka_commits/log/00000000000000000102.log: 1 back from the newest
action 505, disk0, length of topics/orders/log/00000000000000000067.log: 1 back from the newest
action 505, disk0, dirty sectors of topics/orders/log/00000000000000000067.log: each by itself
action 505, disk0, length of topics/orders/queues/by%20key/log/00000000000000000029.log #2: 256 back from the newest
action 505, disk0, dirty sectors of topics/orders/queues/by%20key/log/00000000000000000029.log: each by itself
action 505, disk0, sector 0 of topics/orders/queues/by%20key/log/00000000000000000029.log: unforced version 0
action 505, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 505, disk0, sector 0 of topics/orders/queues/by%20key/watermark: garbage
action 505, disk0, garbage in sector 0 of topics/orders/queues/by%20key/watermark: pattern 9065
action 505, disk0, length of topics/orders/queues/jobs/log/00000000000000000021.log: 1 back from the newest
action 505, disk0, length of topics/orders%231/queues/by%20key/log/00000000000000000044.log #2: 189 back from the newest
action 505, disk0, length of topics/orders%231/queues/stream/log/00000000000000000049.log #2: 195 back from the newest
action 505, disk0, dirty sectors of topics/orders%231/queues/stream/log/00000000000000000049.log: each by itself
action 505, disk0, sector 0 of topics/orders%231/queues/stream/log/00000000000000000049.log: stale (4)
action 505, disk0, length of topics/orders%232/log/00000000000000000034.log #2: 170 back from the newest
action 505, disk0, dirty sectors of topics/orders%232/log/00000000000000000034.log: each by itself
action 505, disk0, sector 0 of topics/orders%232/log/00000000000000000034.log: stale (7)
action 505, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000043.log: 1 back from the newest
action 505, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000041.log: 1 back from the newest
action 505, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 505, disk0, sector 0 of topics/race%3Afrance/queues/jobs/watermark: old
action 505, disk0, length of topics/race%3Afrance/queues/stream/log/00000000000000000031.log #2: 127 back from the newest
action 505, disk0, dirty sectors of topics/race%3Afrance/queues/stream/log/00000000000000000031.log: each by itself
action 505, disk0, sector 0 of topics/race%3Afrance/queues/stream/log/00000000000000000031.log: stale (6)
action 505, disk0, length of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000039.log: 1 back from the newest
action 505, disk0, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 505, disk0, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: stale
action 505, disk0, dirty sectors of topics/race%3Afrance%231/queues/stream/watermark: each by itself
action 505, disk0, sector 0 of topics/race%3Afrance%231/queues/stream/watermark: stale
action 505, disk0, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 505, disk0, sector 0 of topics/race%3Afrance%231/watermark: stale (3)
action 505, disk0, length of topics/race%3Afrance%232/queues/by%20key/log/00000000000000000022.log #2: 53 back from the newest
action 505, disk0, dirty sectors of topics/race%3Afrance%232/queues/jobs/watermark: each by itself
action 505, disk0, sector 0 of topics/race%3Afrance%232/queues/jobs/watermark: garbage
action 505, disk0, garbage in sector 0 of topics/race%3Afrance%232/queues/jobs/watermark: pattern 19287
action 505, start 1, interrupted: Some(Kill)
action 505, start 1, at: Force
action 505, start 1, after so many: 9
action 505, start 2, interrupted: Some(IoError)
action 505, start 2, within: 8
action 505, start 2, at a rare effect: yes
action 505, start 2, at: Reserve
action 505, start 2, at the first one: yes
action 505, start 3, at one of the rarest effects: Some(IoError)
action 506, request: follow the leader
action 506, client: kafka-2
action 506, topic: 1
action 506, partition: 2
action 506, order of effects: 1
action 506, pause: WithoutForces
action 507, request: publish
action 507, partition: 1
action 507, key: abc
action 507, bytes: 200
action 507, delay ms: 5
action 507, order of effects: 1
action 507, pause: Effects(0)
action 508, request: work on jobs
action 508, client: topics-2
action 508, partition: 1
action 508, order of effects: 1
action 509, incident: power loss
action 509, disk0, length of topics/__kafka_commits/log/00000000000000000102.log: 1 back from the newest
action 509, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 509, disk0, sector 0 of topics/orders/queues/stream/watermark: old
action 509, disk0, length of topics/orders%231/queues/by%20key/log/00000000000000000044.log: 1 back from the newest
action 509, disk0, dirty sectors of topics/orders%231/queues/by%20key/watermark: each by itself
action 509, disk0, sector 0 of topics/orders%231/queues/by%20key/watermark: old
action 509, disk0, length of topics/orders%231/queues/stream/log/00000000000000000049.log: 1 back from the newest
action 509, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000043.log #2: 499 back from the newest
action 509, disk0, dirty sectors of topics/race%3Afrance/queues/by%20key/log/00000000000000000043.log: each by itself
action 509, disk0, sector 0 of topics/race%3Afrance/queues/by%20key/log/00000000000000000043.log: stale (4)
action 509, disk0, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 509, disk0, sector 0 of topics/race%3Afrance/watermark: stale (2)
action 509, disk0, length of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000039.log #2: 469 back from the newest
action 509, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000039.log: each by itself
action 509, disk0, sector 0 of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000039.log: garbage
action 509, disk0, garbage in sector 0 of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000039.log: pattern 55128
action 509, disk0, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 509, disk0, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: stale (4)
action 509, disk0, dirty sectors of topics/race%3Afrance%231/queues/stream/watermark: each by itself
action 509, disk0, sector 0 of topics/race%3Afrance%231/queues/stream/watermark: old
action 509, start 1, interrupted: Some(PowerLoss)
action 509, start 1, at a rare effect: yes
action 509, start 1, after so many: 13
action 509, start 2, interrupted: Some(PowerLoss)
action 509, start 2, at: Read
action 509, start 3, interrupted: Some(PowerLoss)
action 509, start 3, within: 8
action 509, start 3, at: Force
action 509, start 3, disk0, creation of plimsoll.toml.tmp: lost
action 509, start 4, at one of the rarest effects: Some(PowerLoss)
action 509, start 4, after so many: 1
action 509, start 4, disk0, 2 unforced operations on names: all lost
action 509, start 4, disk0, length of topics/orders%231/queues/jobs/log/00000000000000000019.log #2: 400 back from the newest
action 510, request: work on jobs
action 510, client: redis-2
action 510, queue: ByKey
action 510, topic: 1
action 510, partition: 1
action 510, most: 1
action 510, pause: Effects(2)
action 511, request: produce in sequence
action 511, partition: 2
action 511, messages: 2
action 511, codec: lz4
action 511, more messages: 2
action 511, key: rare
action 511, bytes: 30
action 511, key #2: abc
action 511, bytes #2: 30
action 511, key #3: abc
action 511, bytes #3: 30
action 511, bytes #4: 30
action 511, delay ms #4: 100
action 511, at a time: yes
action 511, order of effects: 1
action 511, pause: OneIsLate
action 511, effects before it: 6
action 512, request: transact in Kafka
action 512, order of effects: 3
action 512, pause: Effects(1)
action 513, request: set a config
action 513, topic: 1
action 513, order of effects: 2
action 513, pause: Effects(1)
action 514, request: publish
action 514, client: topics-1
action 514, key: foobar
action 514, bytes: 30
action 514, by key: yes
action 514, order of effects: 4
action 515, request: work on jobs
action 515, client: topics-2
action 515, step: fail
action 515, most: 1
action 515, order of effects: 3
action 515, pause: Effects(5)
action 516, incident: power loss
action 516, at a later effect: yes
action 516, after so many: 1
action 517, request: publish
action 517, client: kafka-1
action 517, partition: 2
action 517, codec: snappy
action 517, more messages: 1
action 517, key #2: abc
action 517, delay ms #2: 100
action 517, pause: Effects(1)
action 518, incident: an end on a full disk
action 518, step: abort
action 518, partition: 1
action 518, codec: zstd
action 518, more messages: 2
action 518, key: abc
action 518, bytes: 200
action 518, delay ms: 1500
action 518, at a time: yes
action 518, key #2: 21
action 518, bytes #2: 30
action 518, delay ms #2: 1500
action 518, at a time #2: yes
action 518, bytes #3: 30
action 518, sectors left: 10
action 518, publishes: 10
action 519, request: transact in Kafka
action 519, codec: snappy
action 519, key: foobar
action 519, bytes: 200
action 519, order of effects: 4
action 519, pause: Effects(5)
action 520, request: transact in Kafka
action 521, incident: an end on a full disk
action 521, producer #2: gives up
action 521, partition: 1
action 521, messages: 2
action 521, key: rare
action 521, bytes: 30
action 521, delay ms: 1500
action 521, at a time: yes
action 521, key #2: abc
action 521, bytes #2: 30
action 521, sectors left: 2
action 521, publishes: 10
action 522, incident: disconnect
action 523, request: publish with an id
action 523, partition: 1
action 523, key: abc
action 523, delay ms: 1500
action 523, unforced: Some(Accepted)
action 523, order of effects: 2
action 523, pause: Effects(2)
action 524, request: work
action 524, client: topics-2
action 524, partition: 1
action 524, wait ms: 3
action 524, order of effects: 2
action 524, pause: Milliseconds(4)
action 525, request: follow the leader
action 525, client: kafka-2
action 525, topic: 1
action 525, partition: 1
action 525, order of effects: 3
action 525, pause: OneIsLate
action 525, effects before it: 6
action 526, request: pause
action 526, client: topics-2
action 526, partition: 2
action 527, request: work
action 527, most: 3
action 527, wait ms: 3
action 527, order of effects: 1
action 527, pause: PrimaryOnly
action 528, request: work
action 528, client: topics-1
action 528, step: fail
action 528, partition: 1
action 528, most: 3
action 528, wait ms: 3
action 528, order of effects: 3
action 529, request: transact in Kafka
action 529, partition: 2
action 529, messages: 4
action 529, codec: gzip
action 529, key: foobar
action 529, key #2: foobar
action 529, bytes #3: 30
action 529, key #4: abc
action 529, order of effects: 3
action 529, pause: WithoutForces
action 530, request: consume in order
action 530, client: line-2
action 530, most: 3
action 531, request: work on jobs
action 531, client: redis-1
action 531, partition: 2
action 531, order of effects: 2
action 531, pause: Effects(0)
action 532, request: transact
action 532, client: redis-2
action 532, topic: 1
action 532, partition: 1
action 532, bytes: 30
action 532, delay ms: 100
action 532, at a time: yes
action 532, topic #2: 1
action 532, partition #2: 2
action 532, key #2: 21
action 532, order of effects: 4
action 532, pause: WithoutForces
action 533, request: transact in Kafka
action 533, client: kafka-3
action 534, request: produce in sequence
action 534, partition: 1
action 534, mishap: resends
action 534, messages: 4
action 534, codec: zstd
action 534, more messages: 5
action 534, bytes: 200
action 534, key #2: abc
action 534, bytes #2: 30
action 534, delay ms #2: 1500
action 534, key #3: foobar
action 534, bytes #3: 30
action 534, delay ms #3: 5
action 534, at a time #2: yes
action 534, key #4: 21
action 534, key #5: 21
action 534, bytes #5: 200
action 534, key #6: abc
action 534, bytes #6: 30
action 534, key #7: 21
action 534, bytes #7: 200
action 534, key #8: 21
action 534, key #9: abc
action 534, order of effects: 4
action 534, pause: PrimaryOnly
action 535, request: work
action 535, client: line-2
action 535, partition: 1
action 535, most: 3
action 535, pause: Effects(5)
action 536, request: abort a transaction
action 536, client: line-2
action 536, id: kafka-3
action 536, order of effects: 2
action 536, pause: Effects(0)
action 537, incident: a producer goes on
action 538, incident: a producer goes on
action 539, request: publish
action 539, client: topics-1
action 539, partition: 2
action 539, key: 21
action 539, order of effects: 2
action 539, pause: Effects(5)
action 540, request: produce in sequence
action 540, client: kafka-3
action 540, topic: 1
action 540, partition: 2
action 540, mishap: resends
action 540, codec: zstd
action 540, more messages: 5
action 540, bytes: 30
action 540, delay ms: 100
action 540, at a time: yes
action 540, bytes #3: 30
action 540, key #4: abc
action 540, key #5: 21
action 540, key #6: 21
action 540, bytes #6: 30
action 540, delay ms #6: 1500
action 540, at a time #2: yes
action 540, order of effects: 3
action 540, pause: WithoutForces
action 541, request: work
action 541, client: redis-2
action 541, most: 3
action 541, lease ms: 20
action 541, order of effects: 3
action 541, pause: Effects(0)
action 542, request: transact in Kafka
action 542, order of effects: 2
action 542, pause: Milliseconds(4)
action 543, request: consume in order
action 543, partition: 2
action 543, most: 3
action 543, wait ms: 3
action 543, order of effects: 2
action 544, request: work on jobs
action 544, client: line-2
action 544, queue: ByKey
action 544, most: 1
action 544, order of effects: 4
action 544, pause: WithoutForces
action 545, request: publish
action 545, topic: 1
action 545, partition: 2
action 545, key: abc
action 545, bytes: 30
action 545, unforced: Some(Accepted)
action 545, order of effects: 4
action 545, pause: WithoutForces
action 546, request: consume in order
action 546, client: topics-2
action 546, partition: 2
action 546, most: 1
action 546, order of effects: 1
action 547, request: transact in Kafka
action 547, order of effects: 1
action 547, pause: Effects(1)
action 548, request: produce in sequence
action 548, partition: 2
action 548, key: abc
action 548, order of effects: 2
action 548, pause: Effects(1)
action 549, incident: room
action 550, request: produce in sequence
action 550, topic: 1
action 550, partition: 2
action 550, messages: 4
action 550, codec: gzip
action 550, key: abc
action 550, bytes: 200
action 550, delay ms: 5
action 550, at a time: yes
action 550, bytes #2: 30
action 550, key #3: 21
action 550, bytes #3: 200
action 550, key #4: abc
action 550, delay ms #4: 1500
action 550, order of effects: 1
action 551, request: work
action 551, order of effects: 2
action 552, request: transact in Kafka
action 553, request: transact in Kafka
action 553, order of effects: 2
action 553, pause: Milliseconds(4)
action 554, request: publish
action 554, client: redis-1
action 554, partition: 2
action 554, key: abc
action 554, order of effects: 4
action 554, pause: OneIsLate
action 554, effects before it: 7
action 555, incident: power loss
action 555, at a later effect: yes
action 555, at a tender spot: yes
action 555, after so many: 1
action 556, request: work on jobs
action 556, client: topics-1
action 556, queue: ByKey
action 556, partition: 2
action 556, order of effects: 3
action 557, request: work on jobs
action 557, client: topics-1
action 557, queue: ByKey
action 557, order of effects: 4
action 555, disk0, length of topics/orders/queues/jobs/log/00000000000000000021.log #2: 106 back from the newest
action 555, disk0, dirty sectors of topics/orders%231/queues/by%20key/watermark: each by itself
action 555, disk0, sector 0 of topics/orders%231/queues/by%20key/watermark: stale
action 555, disk0, length of topics/orders%231/queues/jobs/log/00000000000000000022.log: 1 back from the newest
action 555, disk0, dirty sectors of topics/orders%231/queues/jobs/watermark: each by itself
action 555, disk0, sector 0 of topics/orders%231/queues/jobs/watermark: old
action 555, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 555, disk0, sector 0 of topics/orders%231/queues/stream/watermark: old
action 555, disk0, length of topics/orders%232/queues/stream/log/00000000000000000014.log #2: 386 back from the newest
action 555, disk0, dirty sectors of topics/orders%232/queues/stream/log/00000000000000000014.log: each by itself
action 555, disk0, sector 0 of topics/orders%232/queues/stream/log/00000000000000000014.log: garbage
action 555, disk0, garbage in sector 0 of topics/orders%232/queues/stream/log/00000000000000000014.log: pattern 35383
action 555, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000043.log: 1 back from the newest
action 555, disk0, length of topics/race%3Afrance%231/queues/by%20key/log/00000000000000000039.log: 1 back from the newest
action 555, start 1, at one of the rarest effects: Some(IoError)
action 555, start 1, after so many: 2
action 558, request: work on jobs
action 558, client: topics-2
action 558, step: cancel
action 558, partition: 2
action 558, from the end: 1
action 559, request: work on jobs
action 559, step: reserve
action 559, topic: 1
action 559, partition: 1
action 559, most: 1
action 559, order of effects: 4
action 559, pause: Milliseconds(4)
action 560, request: pause
action 560, client: topics-2
action 560, topic: 1
action 560, partition: 2
action 561, request: transact in Kafka
action 561, client: kafka-3
action 561, producer: gives up
action 561, timeout ms: 50
action 561, order of effects: 2
action 561, pause: Effects(1)
action 562, request: produce in sequence
action 562, partition: 1
action 562, mishap: resends
action 563, request: transact
action 563, topic: 1
action 563, partition: 2
action 563, messages: 4
action 563, key: abc
action 563, bytes: 30
action 563, bytes #2: 30
action 563, delay ms #2: 1500
action 563, bytes #3: 30
action 563, key #4: 21
action 563, bytes #4: 30
action 563, topic #2: 1
action 563, partition #2: 2
action 563, delay ms #5: 1500
action 563, at a time #2: yes
action 563, finishes: yes
action 563, topic #3: 1
action 563, partition #3: 2
action 563, order of effects: 3
action 563, pause: OneIsLate
action 563, effects before it: 8
action 564, request: transact in Kafka
action 565, request: produce in sequence
action 565, topic: 1
action 565, partition: 2
action 565, order of effects: 1
action 565, pause: WithoutForces
action 566, request: transact in Kafka
action 566, pause: Effects(2)
action 567, request: work on jobs
action 567, client: topics-2
action 567, step: cancel
action 567, topic: 1
action 567, from the end: 1
action 567, order of effects: 3
action 567, pause: Milliseconds(4)
action 568, request: transact in Kafka
action 568, client: kafka-3
action 568, order of effects: 1
action 569, request: pause
action 569, client: topics-1
action 569, partition: 2
action 570, request: consume in order
action 570, partition: 1
action 570, wait ms: 3
action 570, order of effects: 1
action 570, pause: Effects(0)
action 571, request: publish
action 571, client: redis-2
action 571, topic: 1
action 571, key: abc
action 571, bytes: 30
action 571, order of effects: 4
action 572, request: transact in Kafka
action 572, topic: 1
action 572, partition: 1
action 572, codec: lz4
action 572, more messages: 5
action 572, key: rare
action 572, bytes: 30
action 572, key #2: 21
action 572, bytes #2: 200
action 572, delay ms #3: 5
action 572, at a time: yes
action 572, delay ms #4: 1500
action 572, key #5: abc
action 572, key #6: abc
action 572, order of effects: 3
action 572, pause: PrimaryOnly
action 573, request: work on jobs
action 573, client: redis-1
action 573, queue: ByKey
action 573, partition: 2
action 573, most: 1
action 573, order of effects: 3
action 573, pause: PrimaryOnly
action 574, request: publish
action 574, client: redis-1
action 574, partition: 1
action 574, bytes: 30
action 574, order of effects: 3
action 575, request: transact in Kafka
action 575, order of effects: 2
action 576, incident: a producer goes on
action 576, client: 1
action 576, steps: 12
action 576, step: commit
action 576, topic: 1
action 576, partition: 2
action 576, key: abc
action 576, bytes: 30
action 576, step #3: abort
action 576, partition #2: 1
action 576, codec #2: gzip
action 576, more messages: 1
action 576, step #5: commit
action 576, partition #3: 1
action 576, key #4: foobar
action 576, bytes #4: 200
action 576, delay ms #4: 1500
action 576, at a time: yes
action 576, step #7: commit
action 576, topic #4: 1
action 576, codec #4: gzip
action 576, more messages #2: 1
action 576, bytes #5: 30
action 576, key #6: 21
action 576, bytes #6: 30
action 576, delay ms #6: 5
action 576, topic #5: 1
action 576, partition #5: 2
action 576, codec #5: gzip
action 576, key #7: foobar
action 576, partition #6: 1
action 576, codec #6: gzip
action 576, more messages #4: 5
action 576, key #8: 21
action 576, key #9: abc
action 576, bytes #9: 30
action 576, bytes #10: 30
action 576, key #11: abc
action 576, bytes #11: 30
action 576, bytes #12: 30
action 576, delay ms #12: 1500
action 576, at a time #3: yes
action 576, bytes #13: 30
action 576, step #11: abort
action 577, request: work on jobs
action 577, client: redis-2
action 577, topic: 1
action 577, most: 1
action 577, order of effects: 1
action 577, pause: Effects(5)
action 578, incident: kill
action 578, at a later effect: yes
action 578, at: ForceDir
action 578, after so many: 3
action 579, incident: a late end
action 579, step: commit
action 579, partition: 1
action 579, bytes: 30
action 579, delay ms: 5
action 578, write in progress to topics/orders%232/queues/by%20key/log/00000000000000000019.log at 0: 256 bytes done
action 578, start 1, at one of the rarest effects: Some(IoError)
action 578, start 1, after so many: 2
action 580, request: work
action 580, client: topics-1
action 580, topic: 1
action 580, partition: 2
action 580, most: 3
action 580, pause: Milliseconds(4)
action 581, request: pause
action 581, client: topics-2
action 581, topic: 1
action 582, request: work
action 582, client: line-2
action 582, topic: 1
action 582, most: 3
action 582, wait ms: 3
action 582, order of effects: 1
action 583, request: pause
action 583, partition: 1
action 583, order of effects: 2
action 583, pause: Milliseconds(4)
action 584, request: follow the leader
action 584, partition: 2
action 584, order of effects: 1
action 584, pause: Effects(1)
action 585, request: publish
action 585, client: kafka-2
action 585, partition: 1
action 585, codec: snappy
action 585, key: abc
action 586, request: work
action 586, client: topics-1
action 586, order of effects: 1
action 586, pause: Effects(0)
action 587, request: read
action 587, client: topics-1
action 587, most: 3
action 587, offset: end
action 587, order of effects: 2
action 588, request: transact in Kafka
action 588, order of effects: 4
action 588, pause: PrimaryOnly
action 589, request: transact in Kafka
action 589, order of effects: 1
action 589, pause: Milliseconds(4)
action 590, request: work on jobs
action 590, client: line-2
action 590, step: fail
action 590, topic: 1
action 590, partition: 2
action 590, most: 1
action 590, lease ms: 20
action 590, pause: WithoutForces
action 591, request: transact in Kafka
action 591, step: abort
action 591, order of effects: 1
action 592, request: set a record rule
action 592, client: kafka-2
action 592, topic: 1
action 593, request: follow the leader
action 593, partition: 1
action 593, order of effects: 2
action 594, request: transact in Kafka
action 594, client: kafka-3
action 594, codec: snappy
action 594, key: rare
action 594, bytes: 30
action 594, order of effects: 1
action 594, pause: Effects(0)
action 595, request: work on jobs
action 595, client: topics-1
action 595, most: 3
action 595, order of effects: 2
action 595, pause: PrimaryOnly
action 596, request: produce in sequence
action 596, client: kafka-3
action 596, partition: 2
action 596, mishap: resends
action 596, codec: zstd
action 596, key: 21
action 596, bytes: 30
action 596, pause: PrimaryOnly
action 597, request: work on jobs
action 597, client: topics-2
action 597, topic: 1
action 597, partition: 2
action 597, order of effects: 4
action 598, request: transact in Kafka
action 598, client: kafka-3
action 598, order of effects: 2
action 598, pause: Effects(5)
action 599, request: publish
action 599, client: line-2
action 599, topic: 1
action 599, partition: 2
action 599, key: abc
action 599, bytes: 200
action 599, order of effects: 4
action 599, pause: Effects(2)
action 600, incident: a producer goes on
action 600, client: 1
action 600, steps: 12
action 600, topic: 1
action 600, partition: 2
action 600, codec: lz4
action 600, producer #14: gives up
action 600, producer #15: gives up
action 600, partition #2: 2
action 600, codec #2: snappy
action 600, more messages #2: 5
action 600, key #2: rare
action 600, key #3: abc
action 600, bytes #3: 200
action 600, key #4: abc
action 600, bytes #4: 200
action 600, delay ms #4: 5
action 600, key #5: abc
action 600, bytes #5: 30
action 600, key #6: abc
action 600, bytes #6: 200
action 600, bytes #7: 200
action 600, delay ms #7: 1500
action 600, at a time #2: yes
action 600, topic #3: 1
action 600, partition #3: 1
action 600, codec #3: lz4
action 600, key #8: 21
action 600, topic #4: 1
action 600, codec #4: lz4
action 600, more messages #4: 5
action 600, key #9: 21
action 600, bytes #9: 30
action 600, key #10: abc
action 600, key #11: abc
action 600, key #12: foobar
action 600, bytes #12: 200
action 600, key #13: abc
action 600, bytes #13: 30
action 600, delay ms #13: 5
action 600, key #14: abc
action 600, bytes #14: 200
action 600, step #5: abort
calm, last steps: 4
calm, topic: 1
calm, partition: 1
calm, codec: lz4
calm, more messages: 2
calm, bytes #2: 200
calm, key #3: abc
calm, bytes #3: 200
calm, last steps #2: 4
calm, topic #2: 1
calm, partition #2: 2
calm, codec #2: lz4
calm, more messages #2: 1
calm, key #4: 21
calm, key #5: abc
calm, producer #13: gives up
calm, topic #3: 1
calm, messages #3: 4
calm, codec #3: lz4
calm, more messages #3: 5
calm, bytes #6: 200
calm, key #7: 21
calm, bytes #7: 30
calm, key #8: foobar
calm, key #9: 21
calm, delay ms #9: 5
calm, at a time: yes
calm, key #10: 21
calm, bytes #10: 30
calm, bytes #11: 200
calm, key #12: abc
calm, bytes #12: 30
calm, delay ms #12: 100
calm, at a time #2: yes
calm, key #13: abc
calm, key #14: 21
calm, bytes #14: 30
calm, last steps #3: 2
calm, producer #19: restarts
calm, most #2: 1
calm, most #5: 1
calm, most #6: 1
calm, a client names whole topics: yes
