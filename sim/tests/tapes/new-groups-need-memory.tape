# plimsoll-sim tape 2
# Small segments used up the memory, and the world insisted on new groups and topics
plan, line: yes
plan, kafka: yes
plan, partitions: yes
plan, compaction: yes
plan, queues: yes
plan, jobs: yes
plan, dedup: yes
plan, limits: yes
plan, copies: yes
plan, takeover: yes
plan, repair: yes
plan, compression: yes
plan, share-groups: yes
plan, power-loss: yes
plan, stop: yes
plan, io-error: yes
plan, clock: yes
plan, broken-copy: yes
plan, lost-disk: yes
plan, damage: yes
plan, directories: 3
plan, file system: xfs
plan, severity: 4
plan, favourite action: 12
plan, actions: 200
plan, sector bytes: 4096
plan, commit log bytes: 1500
plan, space ahead: 512
plan, pad forces: 512
plan, recent bytes: 0
plan, thresholds divided by: 1
plan, copy timeout ms: 50
plan, memory: 1048576
plan, max pending: 4
plan, compact by default: yes
plan, a long name: yes
plan, topic 0, partitions: 3
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 20
plan, topic 0, compact max lag ms: 500
plan, topic 0, visible when replicated: yes
beginning, in a hurry: yes
action 1, request: read
action 1, client: topics-2
action 1, partition: 1
action 1, most: 3
action 1, offset: near the end
action 1, order of effects: 3
action 1, pause: WithoutForces
action 2, request: work on jobs
action 2, client: topics-1
action 2, queue: ByKey
action 2, step: fail
action 2, order of effects: 1
action 2, pause: Effects(0)
action 3, request: work on jobs
action 3, client: topics-2
action 3, queue: ByKey
action 3, step: fail
action 3, partition: 2
action 3, order of effects: 2
action 3, pause: WithoutForces
action 4, request: work on jobs
action 4, client: topics-2
action 4, step: fail
action 4, partition: 2
action 4, wait ms: 3
action 4, order of effects: 3
action 4, pause: Milliseconds(60)
action 5, request: work on jobs
action 5, client: topics-1
action 5, queue: ByKey
action 5, step: fail
action 5, partition: 2
action 5, lease ms: 20
action 5, pause: Effects(0)
action 6, incident: takeover
action 7, incident: takeover after a deletion
action 7, in a transaction: yes
action 7, write in progress to topics/orders/log/00000000000000000005.log at 0: 30 bytes done
action 8, incident: lost indexes
action 9, request: work
action 9, client: topics-2
action 9, partition: 1
action 9, order of effects: 2
action 9, pause: Effects(2)
action 10, request: work on jobs
action 10, client: topics-2
action 10, queue: ByKey
action 10, most: 3
action 10, order of effects: 2
action 11, request: work on jobs
action 11, client: topics-2
action 11, queue: ByKey
action 11, order of effects: 2
action 11, pause: Effects(5)
action 12, request: work on jobs
action 12, partition: 1
action 12, most: 3
action 12, order of effects: 3
action 13, request: work on jobs
action 13, client: topics-2
action 13, partition: 2
action 13, most: 3
action 13, order of effects: 4
action 13, pause: Milliseconds(4)
action 14, request: work on jobs
action 14, client: topics-2
action 14, queue: ByKey
action 14, step: fail
action 14, order of effects: 3
action 14, pause: PrimaryOnly
action 15, request: work on jobs
action 15, queue: ByKey
action 15, step: retry
action 15, partition: 2
action 15, order of effects: 3
action 16, request: work on jobs
action 16, wait ms: 3
action 16, order of effects: 1
action 16, pause: PrimaryOnly
action 17, request: work on jobs
action 17, client: topics-1
action 17, partition: 1
action 17, most: 3
action 17, wait ms: 3
action 17, order of effects: 3
action 17, pause: Effects(5)
action 18, incident: takeover after a deletion
action 18, in a transaction: yes
action 18, write in progress to topics/orders/log/00000000000000000024.log at 0: 16 bytes done
action 19, request: publish
action 19, client: kafka-1
action 19, partition: 2
action 19, codec: snappy
action 19, more messages: 1
action 19, key: abc
action 19, key #2: rare
action 19, bytes #2: 30
action 19, order of effects: 1
action 20, incident: broken copy
action 21, request: read
action 21, most: 1
action 21, order of effects: 4
action 21, pause: Effects(2)
action 22, request: share
action 22, client: kafka-3
action 22, queue: Jobs
action 22, step: acknowledge
action 22, order of effects: 2
action 22, pause: Effects(5)
action 23, request: share jobs
action 23, client: topics-2
action 23, wait ms: 3
action 23, order of effects: 2
action 24, request: work on jobs
action 24, client: topics-2
action 24, queue: ByKey
action 24, partition: 1
action 25, request: work on jobs
action 25, client: topics-2
action 25, step: fail
action 25, most: 1
action 25, wait ms: 3
action 25, order of effects: 3
action 26, request: work on jobs
action 26, client: topics-2
action 26, queue: ByKey
action 26, step: fail
action 26, order of effects: 1
action 27, request: share
action 27, queue: Stream
action 27, step: acknowledge
action 27, order of effects: 3
action 28, request: share
action 28, queue: Jobs
action 28, step: acknowledge
action 28, most: 1
action 28, wait ms: 0
action 28, order of effects: 4
action 28, pause: PrimaryOnly
action 29, request: read
action 29, client: topics-2
action 29, partition: 1
action 29, most: 3
action 29, order of effects: 2
action 30, request: work on jobs
action 30, client: topics-2
action 30, step: fail
action 30, order of effects: 4
action 30, pause: Milliseconds(4)
action 31, request: work
action 31, client: topics-2
action 31, most: 3
action 31, order of effects: 4
action 31, pause: Effects(1)
action 32, request: work on jobs
action 32, client: topics-1
action 32, queue: ByKey
action 32, step: fail
action 32, most: 3
action 32, lease ms: 20
action 32, order of effects: 4
action 33, request: work on jobs
action 33, queue: ByKey
action 33, partition: 2
action 33, most: 3
action 33, pause: Effects(1)
action 34, request: publish
action 34, client: topics-1
action 34, partition: 2
action 34, key: abc
action 34, tombstone: yes
action 34, replicated: yes
action 34, order of effects: 4
action 34, pause: Effects(5)
action 35, request: work on jobs
action 35, client: topics-1
action 35, partition: 2
action 35, most: 3
action 35, order of effects: 1
action 36, request: work on jobs
action 36, client: topics-2
action 36, queue: ByKey
action 36, step: cancel
action 36, partition: 1
action 36, from the end: 3
action 37, incident: takeover after a deletion
action 37, codec: zstd
action 37, write in progress to topics/orders/log/00000000000000000060.log at 0: 31 bytes done
action 38, incident: io error
action 38, at a tender spot: yes
action 38, after so many: 2
action 39, request: work on jobs
action 39, client: line-2
action 39, wait ms: 3
action 39, pause: Effects(0)
action 40, incident: a share group is reset
action 40, queue: ByKey
action 40, a job is cancelled first: yes
action 40, from the end: 4
action 38, it: fails, but is done
action 40, offset #2: near the end
action 40, offset #3: end
action 40, order of effects: 2
action 40, pause: WithoutForces
action 40, start 1, disk2: is lost
action 40, start 1, at one of the rarest effects: Some(PowerLoss)
action 40, start 1, after so many: 1
action 41, request: work
action 41, partition: 2
action 41, most: 3
action 41, order of effects: 2
action 41, pause: WithoutForces
action 42, request: work on jobs
action 42, client: topics-1
action 42, queue: ByKey
action 42, step: retry
action 42, partition: 1
action 42, pause: Effects(0)
action 43, request: work
action 43, client: topics-2
action 43, partition: 1
action 43, most: 3
action 43, pause: PrimaryOnly
action 44, request: work on jobs
action 44, client: line-2
action 44, step: configure
action 44, partition: 1
action 44, wait ms: 3
action 44, order of effects: 3
action 44, pause: WithoutForces
action 45, request: work on jobs
action 45, client: line-2
action 45, step: fail
action 45, partition: 1
action 45, most: 3
action 45, order of effects: 1
action 45, pause: PrimaryOnly
action 46, incident: set the clock
action 46, by ms: 600000
action 47, request: work on jobs
action 47, client: line-2
action 47, most: 3
action 47, pause: PrimaryOnly
action 48, incident: power loss
action 48, at a later effect: yes
action 48, after so many: 5
action 49, request: work on jobs
action 49, client: line-2
action 49, queue: ByKey
action 49, partition: 2
action 49, most: 3
action 49, order of effects: 3
action 49, pause: PrimaryOnly
action 48, write in progress to topics/orders%232/queues/by%20key/log/00000000000000000005.log at 512: 49 bytes done
action 48, disk0, dirty sectors of topics/.commit/watermark: each by itself
action 48, disk0, dirty sectors of topics/orders%230.dead/queues/redrive/watermark: each by itself
action 48, disk0, length of topics/orders%232/queues/by%20key/log/00000000000000000005.log #2: 106 back from the newest
action 48, disk0, dirty sectors of topics/orders%232/queues/by%20key/log/00000000000000000005.log: each by itself
action 48, disk0, sector 0 of topics/orders%232/queues/by%20key/log/00000000000000000005.log: old
action 48, disk1, the journal of 1 operations on names: the last 1 lost
action 48, disk2, the data directory itself: lost
action 50, request: work on jobs
action 50, partition: 1
action 50, most: 3
action 50, wait ms: 3
action 50, pause: PrimaryOnly
action 51, incident: takeover after a deletion
action 51, codec: lz4
action 52, request: work on jobs
action 52, queue: ByKey
action 52, partition: 2
action 52, most: 3
action 52, order of effects: 3
action 52, pause: Milliseconds(60)
action 53, request: produce in sequence
action 53, order of effects: 3
action 53, pause: PrimaryOnly
action 54, request: work on jobs
action 54, queue: ByKey
action 54, step: reserve
action 54, partition: 1
action 54, most: 3
action 54, lease ms: 20
action 54, order of effects: 1
action 55, request: work on jobs
action 55, client: line-2
action 55, step: fail
action 55, partition: 1
action 55, most: 3
action 55, order of effects: 4
action 55, pause: WithoutForces
action 56, request: work on jobs
action 56, client: topics-1
action 56, queue: ByKey
action 56, most: 3
action 56, order of effects: 2
action 56, pause: Milliseconds(60)
action 57, request: work
action 57, partition: 1
action 57, order of effects: 2
action 57, pause: Effects(1)
action 58, request: work on jobs
action 58, client: topics-2
action 58, most: 1
action 58, wait ms: 3
action 58, order of effects: 3
action 58, pause: PrimaryOnly
action 59, request: work on jobs
action 59, most: 3
action 59, order of effects: 1
action 59, pause: Effects(0)
action 60, request: work on jobs
action 60, client: topics-2
action 60, queue: ByKey
action 60, step: cancel
action 60, partition: 2
action 60, from the end: 3
action 61, incident: damage after a deletion
action 61, in a transaction: yes
action 62, request: work on jobs
action 62, client: topics-2
action 62, step: fail
action 62, order of effects: 2
action 62, pause: PrimaryOnly
action 63, request: work on jobs
action 63, client: topics-1
action 63, partition: 1
action 63, most: 1
action 63, lease ms: 20
action 63, order of effects: 4
action 63, pause: Effects(1)
action 64, request: work on jobs
action 64, client: line-2
action 64, step: reserve
action 64, most: 3
action 64, order of effects: 3
action 64, pause: Effects(1)
action 65, incident: damage
action 65, the copies are stale: yes
action 65, actions meanwhile: 10
action 65.0, request: work on jobs
action 65.0, client: topics-1
action 65.0, queue: ByKey
action 65.0, step: retry
action 65.0, partition: 2
action 65.0, wait ms: 3
action 65.0, order of effects: 3
action 65.0, pause: Milliseconds(4)
action 65.1, request: follow the leader
action 65.1, partition: 1
action 65.1, pause: Effects(2)
action 65.2, request: work on jobs
action 65.2, client: topics-2
action 65.2, queue: ByKey
action 65.2, step: reserve
action 65.2, most: 1
action 65.2, order of effects: 1
action 65.2, pause: PrimaryOnly
action 65.3, request: work on jobs
action 65.3, client: topics-2
action 65.3, queue: ByKey
action 65.3, partition: 1
action 65.4, request: work on jobs
action 65.4, step: reserve
action 65.4, order of effects: 1
action 65.4, pause: Effects(1)
action 65.5, request: work on jobs
action 65.5, client: topics-2
action 65.5, step: reserve
action 65.5, most: 3
action 65.5, lease ms: 20
action 65.6, request: publish
action 65.6, client: kafka-2
action 65.6, partition: 1
action 65.6, codec: snappy
action 65.6, more messages: 5
action 65.6, key: abc
action 65.6, bytes: 200
action 65.6, key #2: abc
action 65.6, delay ms #2: 100
action 65.6, key #3: rare
action 65.6, tombstone #3: yes
action 65.6, bytes #3: 30
action 65.6, key #5: 21
action 65.6, delay ms #4: 1500
action 65.6, delay ms #5: 5
action 65.6, replicated: yes
action 65.6, order of effects: 4
action 65.7, request: work on jobs
action 65.7, client: topics-2
action 65.7, queue: ByKey
action 65.7, replicated: yes
action 65.7, order of effects: 2
action 65.7, pause: Effects(5)
action 65.8, request: work on jobs
action 65.8, client: topics-2
action 65.8, order of effects: 2
action 65.8, pause: Milliseconds(4)
action 65.9, request: work on jobs
action 65.9, client: topics-2
action 65.9, order of effects: 2
action 65.9, pause: PrimaryOnly
action 65, file: KafkaCommits
action 65, percent into it: 57
action 65, the repair loses power: Some(400)
action 65, disk0, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 65, disk0, sector 0 of topics/orders/queues/jobs/watermark: old
action 65, disk0, dirty sectors of topics/orders%232/queues/jobs/watermark: each by itself
action 65, disk0, sector 0 of topics/orders%232/queues/jobs/watermark: old
action 65, disk1, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 65, disk1, sector 0 of topics/orders/queues/jobs/watermark: old
action 65, disk1, dirty sectors of topics/orders%232/queues/jobs/watermark: each by itself
action 65, disk2, dirty sectors of topics/.commit/watermark: each by itself
action 65, disk2, dirty sectors of topics/orders%230.dead/watermark: each by itself
action 65, disk2, dirty sectors of topics/orders%232/queues/jobs/watermark: each by itself
action 65, disk2, dirty sectors of topics/orders%232.dead/watermark: each by itself
action 66, request: work on jobs
action 66, client: topics-1
action 66, queue: ByKey
action 66, step: fail
action 66, partition: 1
action 66, wait ms: 3
action 66, order of effects: 3
action 66, pause: Effects(2)
action 67, request: publish
action 67, client: kafka-1
action 67, codec: snappy
action 67, key: 21
action 67, delay ms: 1500
action 67, order of effects: 4
action 67, pause: WithoutForces
action 68, request: work on jobs
action 68, client: topics-2
action 68, queue: ByKey
action 68, step: fail
action 68, most: 3
action 68, order of effects: 2
action 68, pause: Milliseconds(4)
action 69, request: work on jobs
action 69, queue: ByKey
action 69, order of effects: 4
action 70, request: work on jobs
action 70, queue: ByKey
action 70, step: cancel
action 70, wait ms: 3
action 70, order of effects: 2
action 70, pause: Milliseconds(4)
action 71, incident: a wrong index
action 72, request: work on jobs
action 72, client: topics-2
action 72, step: fail
action 72, most: 3
action 72, wait ms: 3
action 72, order of effects: 3
action 72, pause: Effects(5)
action 73, incident: damage after a deletion
action 73, log: 1
action 74, request: set a record rule
action 74, client: kafka-3
action 75, request: work on jobs
action 75, client: topics-2
action 75, queue: ByKey
action 75, step: reserve
action 75, most: 3
action 75, lease ms: 20
action 75, wait ms: 3
action 76, incident: broken copy
action 76, how: hangs for changes
action 77, request: work on jobs
action 77, client: topics-2
action 77, step: fail
action 77, order of effects: 3
action 78, request: work on jobs
action 78, client: topics-1
action 78, step: fail
action 78, most: 3
action 78, lease ms: 20
action 78, wait ms: 3
action 78, order of effects: 3
action 79, request: publish
action 79, client: topics-1
action 79, partition: 2
action 79, bytes: 200
action 79, replicated: yes
action 79, order of effects: 4
action 79, pause: Effects(0)
action 80, request: work on jobs
action 80, client: topics-2
action 80, step: fail
action 80, most: 1
action 80, lease ms: 20
action 80, order of effects: 2
action 80, pause: PrimaryOnly
action 81, request: work on jobs
action 81, client: topics-2
action 81, step: fail
action 81, partition: 1
action 81, most: 3
action 81, lease ms: 20
action 81, order of effects: 2
action 82, request: work
action 82, partition: 1
action 82, most: 3
action 82, pause: OneIsLate
action 82, effects before it: 5
action 83, request: work
action 83, client: topics-1
action 83, most: 3
action 83, wait ms: 3
action 83, order of effects: 1
action 84, request: work
action 84, order of effects: 2
action 85, request: work on jobs
action 85, step: fail
action 85, partition: 1
action 85, most: 3
action 85, order of effects: 2
action 86, request: work on jobs
action 86, client: line-2
action 86, queue: ByKey
action 86, step: fail
action 86, partition: 2
action 86, most: 1
action 86, lease ms: 20
action 86, order of effects: 3
action 86, pause: Milliseconds(4)
action 87, request: share
action 87, client: kafka-2
action 87, queue: Stream
action 88, request: work on jobs
action 88, queue: ByKey
action 88, step: cancel
action 88, partition: 2
action 88, from the end: 2
action 88, order of effects: 1
action 88, pause: Milliseconds(4)
action 89, request: work on jobs
action 89, client: topics-1
action 89, step: fail
action 89, order of effects: 1
action 89, pause: Effects(0)
action 90, incident: damage after a deletion
action 90, log: 1
action 90, codec: snappy
action 90, a reader finds it: yes
action 91, request: work on jobs
action 91, client: line-2
action 91, step: reserve
action 91, most: 3
action 91, wait ms: 3
action 91, order of effects: 2
action 91, pause: Effects(0)
action 92, request: share
action 92, client: kafka-3
action 92, queue: ByKey
action 92, step: fetch
action 92, order of effects: 3
action 93, incident: damage
action 93, log: 2
action 93, hit 1, the broker: is stopped
action 93, hit 1, in a copy: yes
action 93, hit 1, file: topics/orders/log/00000000000000000002.log
action 93, hit 1, deed: is unreadable
action 93, hit 1, percent into it: 39
action 93, hit 1, bit: 5
action 93, hit 1, the broker runs: yes
action 93, hit 1, turns: 8
action 93, hit 1, hundreds of µs: 50
action 93, hit 1, hundreds of µs #2: 90
action 93, hit 1, hundreds of µs #3: 35
action 93, hit 1, hundreds of µs #4: 16
action 93, hit 1, hundreds of µs #5: 73
action 93, hit 1, hundreds of µs #6: 78
action 93, hit 1, hundreds of µs #7: 19
action 93, hit 1, hundreds of µs #8: 40
action 93, afterwards, the broker: is killed
action 94, incident: false torn tail
action 94, log: 2
action 95, request: work on jobs
action 95, client: topics-2
action 95, queue: ByKey
action 95, step: fail
action 95, most: 3
action 95, lease ms: 20
action 95, order of effects: 4
action 96, request: produce in sequence
action 96, order of effects: 3
action 96, pause: OneIsLate
action 96, effects before it: 9
action 97, request: publish
action 97, client: line-2
action 97, messages: 2
action 97, key: 21
action 97, tombstone: yes
action 97, bytes: 30
action 97, replicated: yes
action 97, order of effects: 1
action 97, pause: Effects(0)
action 98, request: work on jobs
action 98, client: topics-1
action 98, queue: ByKey
action 98, partition: 1
action 98, lease ms: 20
action 98, wait ms: 3
action 98, order of effects: 3
action 98, pause: Effects(0)
action 99, request: work on jobs
action 99, client: line-2
action 99, partition: 1
action 99, pause: Effects(0)
action 100, request: work on jobs
action 100, partition: 2
action 100, most: 3
action 100, order of effects: 3
action 100, pause: Effects(1)
action 101, request: work on jobs
action 101, client: topics-1
action 101, queue: ByKey
action 101, step: fail
action 101, partition: 2
action 101, most: 1
action 101, wait ms: 3
action 101, order of effects: 2
action 102, request: work
action 102, client: topics-2
action 102, step: claim
action 102, order of effects: 3
action 103, incident: takeover behind a reader
action 103, log: 2
action 103, messages #2: 2
action 104, request: work on jobs
action 104, client: topics-1
action 104, queue: ByKey
action 104, most: 3
action 104, wait ms: 3
action 104, order of effects: 1
action 105, request: work on jobs
action 105, step: fail
action 105, partition: 2
action 105, pause: Milliseconds(60)
action 106, request: work on jobs
action 106, client: topics-1
action 106, most: 3
action 106, order of effects: 4
action 106, pause: Milliseconds(1200)
action 107, request: work on jobs
action 107, order of effects: 4
action 107, pause: PrimaryOnly
action 108, request: work on jobs
action 108, client: topics-2
action 108, partition: 1
action 108, pause: OneIsLate
action 109, request: share
action 109, client: kafka-2
action 109, order of effects: 1
action 109, pause: Effects(1)
action 110, request: publish
action 110, client: kafka-1
action 110, partition: 2
action 110, messages: 4
action 110, key: 21
action 110, bytes: 30
action 110, key #2: abc
action 110, key #3: abc
action 110, tombstone #3: yes
action 110, key #4: foobar
action 110, bytes #3: 30
action 110, replicated: yes
action 110, order of effects: 2
action 110, pause: Effects(2)
action 111, request: work on jobs
action 111, queue: ByKey
action 111, partition: 1
action 111, lease ms: 20
action 111, order of effects: 4
action 111, pause: Milliseconds(4)
action 112, incident: power loss
action 112, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 112, disk0, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 112, disk0, length of topics/orders%232/log/00000000000000000010.log: 1 back from the newest
action 112, disk1, dirty sectors of topics/.commit/watermark: each by itself
action 112, disk1, sector 0 of topics/.commit/watermark: old
action 112, disk1, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 112, disk1, length of topics/orders%232/log/00000000000000000010.log: 1 back from the newest
action 112, disk2, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 112, disk2, length of topics/orders%232/log/00000000000000000010.log #2: 490 back from the newest
action 112, disk2, dirty sectors of topics/orders%232/log/00000000000000000010.log: each by itself
action 112, start 1, disk1: is lost
action 112, start 1, interrupted: Some(IoError)
action 112, start 1, within: 8
action 112, start 1, at a tender spot: yes
action 112, start 1, after so many: 1
action 112, start 1, it: finds space for half
action 113, request: work on jobs
action 113, client: topics-1
action 113, step: fail
action 113, partition: 2
action 113, most: 1
action 113, lease ms: 20
action 113, order of effects: 3
action 113, pause: Effects(2)
action 114, request: work on jobs
action 114, client: topics-1
action 114, step: fail
action 114, most: 1
action 114, order of effects: 3
action 114, pause: Effects(5)
action 115, request: work on jobs
action 115, step: fail
action 115, partition: 2
action 115, most: 3
action 115, order of effects: 1
action 115, pause: Milliseconds(4)
action 116, request: work on jobs
action 116, client: topics-1
action 116, replicated: yes
action 116, order of effects: 1
action 116, pause: Effects(0)
action 117, request: produce in sequence
action 117, partition: 2
action 117, messages: 4
action 117, codec: zstd
action 117, key: 21
action 117, key #2: abc
action 117, bytes #2: 30
action 117, key #3: 21
action 117, tombstone #3: yes
action 117, key #4: abc
action 117, bytes #3: 30
action 117, delay ms #3: 1500
action 117, pause: Milliseconds(1200)
action 118, request: work on jobs
action 118, client: topics-1
action 118, step: fail
action 118, partition: 1
action 118, most: 1
action 118, wait ms: 3
action 118, order of effects: 4
action 118, pause: Milliseconds(4)
action 119, request: work on jobs
action 119, step: configure
action 119, partition: 1
action 119, pause: PrimaryOnly
action 120, incident: set the clock
action 121, request: publish
action 121, client: topics-2
action 121, partition: 2
action 121, messages: 4
action 121, key: abc
action 121, key #2: abc
action 121, bytes #2: 30
action 121, bytes #3: 30
action 121, bytes #4: 30
action 121, unforced: Some(Accepted)
action 121, order of effects: 3
action 121, pause: Milliseconds(4)
action 122, incident: io error
action 122, at: Force
action 122, after so many: 4
action 122, in a rare phase: yes
action 123, request: publish
action 123, client: topics-1
action 123, partition: 1
action 123, key: 21
action 123, bytes: 30
action 123, delay ms: 5
action 123, replicated: yes
action 123, order of effects: 4
action 123, pause: WithoutForces
action 124, request: share
action 124, queue: ByKey
action 124, step: acknowledge
action 124, order of effects: 2
action 124, pause: Effects(0)
action 125, request: work on jobs
action 125, client: topics-2
action 125, step: fail
action 125, partition: 1
action 125, order of effects: 3
action 125, pause: PrimaryOnly
action 126, incident: damage after a deletion
action 126, log: 2
action 126, codec: lz4
action 127, request: work on jobs
action 127, client: line-2
action 127, most: 1
action 127, order of effects: 3
action 127, pause: Milliseconds(4)
action 128, incident: damage after a deletion
action 128, codec: zstd
action 129, request: work on jobs
action 129, queue: ByKey
action 129, step: retry
action 129, wait ms: 3
action 129, order of effects: 1
action 130, request: work on jobs
action 130, queue: ByKey
action 130, step: cancel
action 130, partition: 2
action 130, from the end: 5
action 130, wait ms: 3
action 130, pause: Effects(5)
action 131, incident: restore
action 132, incident: takeover after a deletion
action 132, in a transaction: yes
action 133, request: share
action 133, queue: Jobs
action 133, step: close
action 133, order of effects: 1
action 133, pause: Effects(0)
action 134, request: work on jobs
action 134, queue: ByKey
action 134, step: fail
action 134, partition: 1
action 134, most: 3
action 134, lease ms: 20
action 135, request: work on jobs
action 135, client: topics-1
action 135, queue: ByKey
action 135, partition: 1
action 135, most: 1
action 135, order of effects: 1
action 135, pause: Effects(2)
action 136, incident: takeover behind a reader
action 136, messages: 2
action 136, messages #2: 2
action 137, request: work on jobs
action 137, client: topics-1
action 137, queue: ByKey
action 137, step: configure
action 137, order of effects: 2
action 137, pause: Effects(0)
action 138, request: work
action 138, client: topics-2
action 138, step: reserve
action 138, partition: 1
action 138, most: 3
action 138, order of effects: 4
action 138, pause: WithoutForces
action 139, request: work on jobs
action 139, step: retry
action 139, partition: 2
action 139, order of effects: 3
action 139, pause: Effects(1)
action 140, request: share
action 140, queue: Stream
action 140, step: acknowledge
action 140, order of effects: 2
action 140, pause: WithoutForces
action 141, request: work on jobs
action 141, client: topics-2
action 141, queue: ByKey
action 141, step: reserve
action 141, partition: 2
action 141, most: 1
action 141, pause: Effects(2)
action 142, request: work on jobs
action 142, client: topics-2
action 142, step: fail
action 142, order of effects: 4
action 142, pause: OneIsLate
action 142, effects before it: 4
action 143, request: publish
action 143, partition: 1
action 143, messages: 4
action 143, bytes: 30
action 143, delay ms: 1500
action 143, key #2: abc
action 143, bytes #2: 30
action 143, delay ms #2: 5
action 143, key #3: abc
action 143, delay ms #3: 5
action 143, key #4: rare
action 143, bytes #4: 30
action 143, unforced: Some(Written)
action 143, order of effects: 4
action 144, request: share
action 144, queue: ByKey
action 144, step: acknowledge
action 144, order of effects: 2
action 144, pause: Effects(1)
action 145, incident: damage
action 145, the copies are stale: yes
action 145.0, request: work on jobs
action 145.0, client: line-2
action 145.0, step: fail
action 145.0, partition: 1
action 145.0, most: 3
action 145.0, lease ms: 20
action 145.0, order of effects: 2
action 145.0, pause: Milliseconds(4)
action 145.1, request: work on jobs
action 145.1, client: topics-2
action 145.1, replicated: yes
action 145.1, order of effects: 4
action 145.2, request: share jobs
action 145.2, client: topics-2
action 145.2, partition: 2
action 145.2, most: 3
action 145.2, wait ms: 3
action 145.2, order of effects: 1
action 145.2, pause: Effects(0)
action 145.3, request: work on jobs
action 145.3, queue: ByKey
action 145.3, step: fail
action 145.3, most: 1
action 145.3, lease ms: 20
action 145.3, pause: WithoutForces
action 145.4, request: work on jobs
action 145.4, client: topics-2
action 145.4, partition: 2
action 145.4, most: 3
action 145.4, wait ms: 3
action 145.4, order of effects: 2
action 145.4, pause: Effects(5)
action 145.5, request: work on jobs
action 145.5, queue: ByKey
action 145.5, step: cancel
action 145.5, partition: 2
action 145.5, from the end: 5
action 145.5, order of effects: 3
action 145.6, request: work on jobs
action 145.6, queue: ByKey
action 145.6, step: reserve
action 145.6, partition: 1
action 145.6, most: 3
action 145.6, lease ms: 20
action 145.6, order of effects: 4
action 145.6, pause: OneIsLate
action 145.6, effects before it: 1
action 145.7, request: work on jobs
action 145.7, client: topics-2
action 145.7, step: reserve
action 145.7, most: 3
action 145.7, lease ms: 20
action 145.7, order of effects: 3
action 145.7, pause: Effects(1)
action 145.8, request: work
action 145.8, client: topics-1
action 145.8, step: claim
action 145.8, most: 3
action 145.8, wait ms: 3
action 145.8, order of effects: 1
action 145.8, pause: OneIsLate
action 145.8, effects before it: 4
action 145.9, request: share
action 145.9, queue: Jobs
action 145.9, step: fetch
action 145.9, order of effects: 4
action 145.10, request: work on jobs
action 145.10, client: topics-1
action 145.10, queue: ByKey
action 145.10, step: retry
action 145.10, partition: 1
action 145.10, order of effects: 3
action 145.10, pause: Effects(5)
action 145.11, request: work on jobs
action 145.11, client: topics-2
action 145.11, step: fail
action 145.11, partition: 1
action 145.11, most: 1
action 145.11, pause: Effects(0)
action 145.12, request: work on jobs
action 145.12, client: topics-2
action 145.12, order of effects: 3
action 145.12, pause: OneIsLate
action 145.12, effects before it: 1
action 145.13, request: share
action 145.13, client: kafka-2
action 145.13, queue: Jobs
action 145.13, step: acknowledge
action 145.13, most: 1
action 145.13, order of effects: 3
action 145.14, request: publish
action 145.14, client: kafka-2
action 145.14, messages: 2
action 145.14, key: 21
action 145.14, key #2: foobar
action 145.14, tombstone #2: yes
action 145.14, order of effects: 3
action 145.14, pause: Milliseconds(60)
action 145.15, request: pause
action 145.15, client: topics-2
action 145.15, order of effects: 3
action 145.15, pause: OneIsLate
action 145.16, request: work on jobs
action 145.16, client: topics-2
action 145.16, order of effects: 2
action 145.16, pause: Milliseconds(4)
action 145.17, request: produce in sequence
action 145.17, partition: 1
action 145.17, mishap: lost batch
action 145.17, messages: 4
action 145.17, codec: gzip
action 145.17, more messages: 1
action 145.17, key: abc
action 145.17, key #2: 21
action 145.17, bytes #2: 30
action 145.17, key #3: foobar
action 145.17, bytes #3: 30
action 145.17, delay ms #3: 5
action 145.17, bytes #4: 30
action 145.17, key #5: abc
action 145.17, order of effects: 1
action 145.18, request: produce in sequence
action 145.18, partition: 2
action 145.18, codec: snappy
action 145.18, more messages: 1
action 145.18, delay ms: 1500
action 145.18, key #2: 21
action 145.18, tombstone: yes
action 145.18, order of effects: 2
action 145.19, request: work on jobs
action 145.19, client: line-2
action 145.19, step: retry
action 145.19, partition: 2
action 145.19, order of effects: 3
action 145.20, request: follow the leader
action 145.20, client: kafka-2
action 145.20, order of effects: 1
action 145.20, pause: Effects(0)
action 145.21, request: work on jobs
action 145.21, client: topics-2
action 145.21, order of effects: 1
action 145.21, pause: PrimaryOnly
action 145.22, request: work on jobs
action 145.22, queue: ByKey
action 145.22, step: fail
action 145.22, order of effects: 2
action 145.22, pause: PrimaryOnly
action 145.23, request: work on jobs
action 145.23, client: topics-2
action 145.23, order of effects: 1
action 145.23, pause: PrimaryOnly
action 145.24, request: work on jobs
action 145.24, client: topics-2
action 145.25, request: publish
action 145.25, partition: 2
action 145.25, messages: 4
action 145.25, bytes: 30
action 145.25, bytes #3: 30
action 145.25, bytes #4: 30
action 145.25, delay ms #4: 100
action 145.25, unforced: Some(Accepted)
action 145.25, pause: PrimaryOnly
action 145.26, request: publish
action 145.26, client: line-2
action 145.26, partition: 1
action 145.26, key: abc
action 145.26, bytes: 200
action 145.26, delay ms: 1500
action 145.26, replicated: yes
action 145.26, order of effects: 2
action 145.27, request: share
action 145.27, queue: ByKey
action 145.28, request: work on jobs
action 145.28, client: line-2
action 145.28, queue: ByKey
action 145.28, step: cancel
action 145.28, partition: 1
action 145.28, order of effects: 3
action 145.29, request: work on jobs
action 145.29, client: topics-2
action 145.29, order of effects: 3
action 145.30, request: work on jobs
action 145.30, partition: 2
action 145.30, most: 3
action 145.30, lease ms: 20
action 145.30, order of effects: 2
action 145.31, request: work on jobs
action 145.31, client: topics-1
action 145.31, queue: ByKey
action 145.31, step: retry
action 145.31, order of effects: 1
action 145.31, pause: Effects(5)
action 145.32, request: pause
action 145.32, queue: Some(Jobs)
action 145.32, order of effects: 3
action 145.32, pause: WithoutForces
action 145.33, request: work on jobs
action 145.33, client: topics-1
action 145.33, queue: ByKey
action 145.33, partition: 2
action 145.33, most: 3
action 145.33, order of effects: 2
action 145.33, pause: Effects(1)
action 145.34, request: work
action 145.34, client: topics-2
action 145.34, order of effects: 2
action 145.34, pause: Effects(2)
action 145.35, request: publish with an id
action 145.35, client: line-2
action 145.35, partition: 2
action 145.35, key: 21
action 145.35, bytes: 30
action 145.35, text: yes
action 145.35, unforced: Some(Accepted)
action 145.35, order of effects: 4
action 145.35, pause: Effects(5)
action 145.36, request: work on jobs
action 145.36, order of effects: 4
action 145.36, pause: Milliseconds(60)
action 145.37, request: work on jobs
action 145.37, queue: ByKey
action 145.37, order of effects: 2
action 145.37, pause: Effects(0)
action 145.38, request: work on jobs
action 145.38, client: topics-1
action 145.38, partition: 2
action 145.38, lease ms: 20
action 145.38, order of effects: 3
action 145.39, request: work on jobs
action 145.39, client: topics-2
action 145.39, order of effects: 4
action 145.39, pause: Effects(0)
action 145, segment from the end: 208
action 145, percent into it: 30
action 145, a start is tried first: yes
action 146, incident: takeover after a deletion
action 146, log: 2
action 146, codec: zstd
action 146, a start in between: yes
action 147, incident: power loss
action 147, at a later effect: yes
action 147, at a tender spot: yes
action 147, spot: (Force, .log)
action 148, request: work on jobs
action 148, client: topics-1
action 148, step: fail
action 148, most: 1
action 148, wait ms: 3
action 148, order of effects: 1
action 148, pause: Milliseconds(4)
action 147, start 1, at one of the rarest effects: Some(PowerLoss)
action 147, start 1, after so many: 2
action 149, request: publish
action 149, client: topics-2
action 149, partition: 2
action 149, key: 21
action 149, unforced: Some(Written)
action 149, order of effects: 4
action 149, pause: Milliseconds(1200)
action 147, start 1, write in progress to topics.new/orders%230.dead/queues/redrive/queue.toml at 0: 97 bytes done
action 147, start 1, write in progress to topics.new/orders%230.dead/queues/redrive/watermark at 0: 2072 bytes done
action 147, start 1, disk1, the journal of 3 operations on names: the last 3 lost
action 147, start 1, disk2, dirty sectors of topics/orders%232/watermark: each by itself
action 147, start 1, start 1, interrupted: Some(PowerLoss)
action 147, start 1, start 1, after so many: 14
action 147, start 1, start 2, disk2: is lost
action 147, start 1, start 2, at one of the rarest effects: Some(IoError)
action 150, request: work on jobs
action 150, partition: 1
action 150, lease ms: 20
action 150, order of effects: 3
action 150, pause: Effects(0)
action 151, request: work on jobs
action 151, step: cancel
action 151, partition: 1
action 151, from the end: 1
action 151, wait ms: 3
action 151, order of effects: 4
action 151, pause: WithoutForces
action 152, request: work on jobs
action 152, most: 3
action 152, order of effects: 2
action 152, pause: Effects(5)
action 153, request: work on jobs
action 153, client: topics-1
action 153, queue: ByKey
action 153, step: fail
action 153, most: 1
action 153, order of effects: 1
action 147, start 1, start 2, the next read fails too: yes
action 154, incident: a share group is reset
action 154, queue: Stream
action 154, partition: 2
action 154, offset: end
action 154, offset #2: end
action 154, offset #3: end
action 154, order of effects: 1
action 155, incident: stop
action 155, start 1, interrupted: Some(IoError)
action 155, start 1, at a rare effect: yes
action 155, start 1, at: Reserve
action 155, start 1, after so many: 22
action 156, incident: a scrub
action 157, request: work on jobs
action 157, client: topics-2
action 157, queue: ByKey
action 157, step: fail
action 157, most: 3
action 157, lease ms: 20
action 157, wait ms: 3
action 157, order of effects: 3
action 157, pause: WithoutForces
action 158, request: share
action 158, queue: Jobs
action 158, order of effects: 2
action 159, request: work on jobs
action 159, client: topics-2
action 159, partition: 1
action 159, most: 3
action 159, order of effects: 4
action 159, pause: Milliseconds(4)
action 160, request: work on jobs
action 160, client: topics-1
action 160, most: 3
action 160, order of effects: 4
action 160, pause: Effects(0)
action 161, request: work on jobs
action 161, step: fail
action 161, partition: 1
action 161, most: 3
action 161, order of effects: 1
action 162, request: work on jobs
action 162, client: topics-1
action 162, queue: ByKey
action 162, partition: 2
action 162, most: 3
action 162, lease ms: 20
action 162, order of effects: 3
action 162, pause: PrimaryOnly
action 163, request: work
action 163, most: 3
action 163, order of effects: 1
action 164, request: publish
action 164, client: line-2
action 164, partition: 2
action 164, messages: 2
action 164, bytes #2: 30
action 164, delay ms #2: 5
action 164, replicated: yes
action 164, pause: Effects(1)
action 165, request: share
action 165, client: kafka-3
action 165, queue: ByKey
action 165, order of effects: 1
action 165, pause: Effects(0)
action 166, request: work
action 167, request: work on jobs
action 167, client: topics-2
action 167, step: reserve
action 167, partition: 2
action 167, most: 3
action 167, order of effects: 3
action 167, pause: WithoutForces
action 168, request: work on jobs
action 168, client: topics-2
action 168, replicated: yes
action 168, order of effects: 4
action 168, pause: PrimaryOnly
action 169, request: work on jobs
action 169, client: topics-1
action 169, queue: ByKey
action 169, step: fail
action 169, pause: Effects(0)
action 170, request: work on jobs
action 170, client: topics-1
action 170, queue: ByKey
action 170, step: fail
action 170, partition: 2
action 170, most: 3
action 170, wait ms: 3
action 170, order of effects: 2
action 170, pause: PrimaryOnly
action 171, request: work on jobs
action 171, client: topics-1
action 171, queue: ByKey
action 171, step: fail
action 171, replicated: yes
action 171, order of effects: 1
action 171, pause: Effects(0)
action 172, request: work on jobs
action 172, step: retry
action 172, partition: 1
action 172, order of effects: 1
action 173, request: work on jobs
action 173, queue: ByKey
action 173, step: fail
action 173, partition: 1
action 173, most: 3
action 173, wait ms: 3
action 173, order of effects: 3
action 173, pause: PrimaryOnly
action 174, request: work on jobs
action 174, client: topics-2
action 174, queue: ByKey
action 174, replicated: yes
action 174, pause: Milliseconds(4)
action 175, request: work on jobs
action 175, queue: ByKey
action 175, replicated: yes
action 175, order of effects: 3
action 175, pause: Effects(5)
action 176, request: work on jobs
action 176, client: topics-2
action 176, queue: ByKey
action 176, step: fail
action 176, order of effects: 3
action 176, pause: OneIsLate
action 176, effects before it: 4
action 177, request: work on jobs
action 177, queue: ByKey
action 177, partition: 2
action 177, most: 3
action 177, order of effects: 2
action 178, request: work on jobs
action 178, client: topics-1
action 178, queue: ByKey
action 178, step: reserve
action 178, partition: 1
action 178, most: 3
action 178, lease ms: 20
action 178, order of effects: 1
action 178, pause: PrimaryOnly
action 179, request: share
action 179, queue: ByKey
action 179, most: 3
action 179, wait ms: 0
action 179, order of effects: 3
action 179, pause: PrimaryOnly
action 180, incident: broken copy
action 181, request: work on jobs
action 181, queue: ByKey
action 181, step: retry
action 181, order of effects: 4
action 181, pause: Effects(0)
action 182, request: work on jobs
action 182, client: topics-1
action 182, replicated: yes
action 182, order of effects: 1
action 182, pause: Effects(5)
action 183, request: read
action 183, client: kafka-1
action 183, partition: 1
action 183, most: 1
action 183, offset: end
action 183, order of effects: 2
action 184, request: work on jobs
action 184, client: topics-2
action 184, queue: ByKey
action 184, partition: 2
action 184, most: 3
action 185, incident: a share group is reset
action 185, queue: Stream
action 185, partition: 1
action 185, offset: end
action 185, offset #2: near the end
action 185, offset #3: middle
action 185, order of effects: 3
action 185, pause: PrimaryOnly
action 186, request: publish
action 186, client: topics-2
action 186, partition: 2
action 186, key: rare
action 186, tombstone: yes
action 186, replicated: yes
action 186, order of effects: 2
action 187, request: share
action 187, step: heartbeat
action 187, order of effects: 2
action 187, pause: Effects(0)
action 188, request: work on jobs
action 188, client: topics-1
action 188, most: 3
action 188, order of effects: 4
action 188, pause: Effects(2)
action 189, incident: recover fully
action 190, request: publish
action 190, client: topics-2
action 190, partition: 1
action 190, messages: 4
action 190, key: abc
action 190, tombstone: yes
action 190, key #2: 21
action 190, tombstone #2: yes
action 190, key #3: foobar
action 190, bytes: 30
action 190, replicated: yes
action 190, order of effects: 1
action 191, incident: broken copy
action 191, copy: 1
action 191, how: hangs for forces
action 192, request: work
action 192, partition: 2
action 192, most: 3
action 192, order of effects: 3
action 192, pause: Milliseconds(4)
action 193, incident: takeover after a deletion
action 193, codec: snappy
action 193, a start in between: yes
action 194, request: work
action 194, partition: 1
action 194, most: 3
action 194, order of effects: 4
action 194, pause: Effects(0)
action 195, request: work on jobs
action 195, client: line-2
action 195, queue: ByKey
action 195, step: fail
action 195, partition: 2
action 195, most: 3
action 195, lease ms: 20
action 195, wait ms: 3
action 195, order of effects: 1
action 195, pause: Effects(0)
action 196, request: work on jobs
action 196, client: topics-1
action 196, queue: ByKey
action 196, step: fail
action 196, partition: 1
action 196, most: 3
action 196, wait ms: 3
action 196, pause: PrimaryOnly
action 197, request: work on jobs
action 197, client: topics-1
action 197, step: fail
action 197, partition: 2
action 197, order of effects: 1
action 197, pause: Effects(5)
action 198, request: work on jobs
action 198, client: topics-1
action 198, partition: 2
action 198, order of effects: 1
action 198, pause: WithoutForces
action 199, request: produce in sequence
action 199, client: kafka-3
action 199, order of effects: 1
action 199, pause: WithoutForces
action 200, request: share jobs
action 200, client: topics-2
action 200, partition: 1
action 200, most: 3
action 200, pause: Milliseconds(4)
calm, a share consumer works: yes
calm, a share consumer works #2: yes
calm, a share consumer works #3: yes
calm, a share consumer works #4: yes
calm, a share consumer works #5: yes
calm, a share consumer works #8: yes
calm, a share consumer works #9: yes
calm, nobody works: yes
calm, disk0, dirty sectors of topics/.commit/watermark: each by itself
calm, disk0, dirty sectors of topics/orders/queues/shared/watermark: each by itself
calm, disk0, sector 0 of topics/orders/queues/shared/watermark: old
calm, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
calm, disk0, dirty sectors of topics/orders%231/queues/by%20key/watermark: each by itself
calm, disk0, dirty sectors of topics/orders%231/queues/shared/watermark: each by itself
calm, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
calm, disk0, sector 0 of topics/orders%231/queues/stream/watermark: old
calm, disk0, dirty sectors of topics/orders%231/watermark: each by itself
calm, disk0, sector 0 of topics/orders%231/watermark: old
calm, disk0, dirty sectors of topics/orders%231.dead/watermark: each by itself
calm, disk0, sector 0 of topics/orders%231.dead/watermark: old
calm, disk0, dirty sectors of topics/orders%232/queues/by%20key/watermark: each by itself
calm, disk0, dirty sectors of topics/orders%232/queues/jobs/watermark: each by itself
calm, disk0, sector 0 of topics/orders%232/queues/jobs/watermark: old
calm, disk0, dirty sectors of topics/orders%232/queues/shared/watermark: each by itself
calm, disk0, dirty sectors of topics/orders%232/queues/stream/watermark: each by itself
calm, disk0, dirty sectors of topics/orders%232.dead/watermark: each by itself
calm, disk0, sector 0 of topics/orders%232.dead/watermark: old
calm, disk1, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
calm, disk1, sector 0 of topics/orders/queues/jobs/watermark: old
calm, disk1, dirty sectors of topics/orders/queues/shared/watermark: each by itself
calm, disk1, sector 0 of topics/orders/queues/shared/watermark: old
calm, disk1, dirty sectors of topics/orders/queues/stream/watermark: each by itself
calm, disk1, dirty sectors of topics/orders%230.dead/watermark: each by itself
calm, disk1, dirty sectors of topics/orders%231/queues/jobs/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231/queues/jobs/watermark: old
calm, disk1, dirty sectors of topics/orders%231/queues/shared/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231/queues/shared/watermark: old
calm, disk1, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231/queues/stream/watermark: old
calm, disk1, dirty sectors of topics/orders%231/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231/watermark: old
calm, disk1, dirty sectors of topics/orders%231.dead/queues/redrive/watermark: each by itself
calm, disk1, dirty sectors of topics/orders%231.dead/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231.dead/watermark: old
calm, disk1, dirty sectors of topics/orders%232/queues/jobs/watermark: each by itself
calm, disk1, sector 0 of topics/orders%232/queues/jobs/watermark: old
calm, disk1, dirty sectors of topics/orders%232/queues/shared/watermark: each by itself
calm, disk1, dirty sectors of topics/orders%232.dead/queues/redrive/watermark: each by itself
calm, disk2, dirty sectors of topics/.commit/watermark: each by itself
calm, disk2, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
calm, disk2, dirty sectors of topics/orders%230.dead/queues/redrive/watermark: each by itself
calm, disk2, dirty sectors of topics/orders%232/queues/shared/watermark: each by itself
calm, disk2, dirty sectors of topics/orders%232/queues/stream/watermark: each by itself
calm, disk2, dirty sectors of topics/orders%232.dead/queues/redrive/watermark: each by itself
calm, disk2, dirty sectors of topics/orders%232.dead/watermark: each by itself
calm, disk2, sector 0 of topics/orders%232.dead/watermark: old
end, then: a review
