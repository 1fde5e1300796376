# plimsoll-sim tape 2
# The takeover fetched them without their journal, and a job got a second letter
plan, line: yes
plan, kafka: yes
plan, partitions: yes
plan, compaction: yes
plan, retention: yes
plan, groups: yes
plan, kafka-groups: yes
plan, deletion: yes
plan, copies: yes
plan, store: yes
plan, takeover: yes
plan, compression: yes
plan, kip-848: yes
plan, share-groups: yes
plan, kill: yes
plan, power-loss: yes
plan, full-disk: yes
plan, io-error: yes
plan, disconnect: yes
plan, broken-copy: yes
plan, missing-disk: yes
plan, lost-disk: yes
plan, damage: yes
plan, directories: 3
plan, an object store: yes
plan, file system: posix-torn
plan, severity: 4
plan, favourite action: 10
plan, actions: 200
plan, commit log bytes: 1500
plan, space ahead: 512
plan, index stride: 150
plan, copy whole bytes: 0
plan, idle anchor ms: 5000
plan, copy timeout ms: 5000
plan, replicated wait ms: 20
plan, topic 0, partitions: 2
plan, topic 0, retains: Unconsumed
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 1000
plan, topic 0, luck with the store: 17
beginning, start 1, at one of the rarest effects: Some(Kill)
beginning, start 1, after so many: 2
action 1, request: consume with an epoch
action 1, client: kafka-2
action 1, step: leave
action 1, assignor: Some(uniform)
action 1, rebalance ms: 400
action 1, order of effects: 4
action 1, pause: Effects(1)
action 2, request: consume with an epoch
action 2, client: kafka-3
action 2, step: bare heartbeat
action 2, by pattern: yes
action 2, assignor: Some(uniform)
action 2, rebalance ms: 400
action 2, order of effects: 2
action 3, request: share
action 3, configures first: yes
action 3, order of effects: 4
action 3, pause: WithoutForces
action 4, request: publish
action 4, client: kafka-3
action 4, partition: 1
action 4, messages: 4
action 4, codec: gzip
action 4, more messages: 5
action 4, key: abc
action 4, bytes: 30
action 4, key #2: abc
action 4, tombstone #2: yes
action 4, key #3: abc
action 4, key #4: 21
action 4, key #5: 21
action 4, bytes #4: 200
action 4, key #7: 21
action 4, bytes #6: 30
action 4, key #8: abc
action 4, tombstone #7: yes
action 4, key #9: abc
action 4, bytes #7: 200
action 4, order of effects: 4
action 5, incident: a wrong index
action 6, incident: power loss
action 6, at a later effect: yes
action 6, at a tender spot: yes
action 6, spot: (ForceDir, /orders)
action 6, after so many: 1
action 7, request: consume with an epoch
action 7, step: bare heartbeat
action 7, by pattern: yes
action 7, rebalance ms: 400
action 7, pause: Effects(1)
action 8, request: consume in order
action 8, client: topics-1
action 8, most: 3
action 8, order of effects: 1
action 8, pause: Milliseconds(1200)
action 9, request: follow the leader
action 9, client: kafka-3
action 9, partition: 1
action 9, order of effects: 3
action 9, pause: PrimaryOnly
action 10, incident: power loss
action 10, at a later effect: yes
action 10, at: Remove
action 10, after so many: 3
action 10, in a rare phase: yes
action 10, phase: WorkQueue
action 11, request: follow the leader
action 11, client: kafka-2
action 11, order of effects: 4
action 12, request: consume with an epoch
action 12, client: kafka-2
action 12, step: subscribe
action 12, one topic: yes
action 12, assignor: Some(uniform)
action 12, order of effects: 2
action 13, request: grow a topic
action 13, client: kafka-3
action 13, order of effects: 4
action 13, pause: PrimaryOnly
action 14, incident: disconnect
action 15, incident: damage after a deletion
action 15, log: 2
action 15, codec: snappy
action 15, a reader finds it: yes
action 16, request: follow the leader
action 16, client: kafka-2
action 16, partition: 1
action 16, order of effects: 4
action 17, request: consume a partition
action 17, partition: 2
action 17, order of effects: 1
action 17, pause: Milliseconds(4)
action 18, request: follow the leader
action 18, pause: Effects(0)
action 19, request: publish
action 19, client: kafka-1
action 19, partition: 2
action 19, key: abc
action 19, bytes: 30
action 19, replicated: yes
action 19, order of effects: 1
action 19, pause: Effects(0)
action 20, request: consume with an epoch
action 20, client: kafka-3
action 20, step: wrong epoch
action 20, order of effects: 4
action 20, pause: Effects(5)
action 21, request: share
action 21, step: renew
action 22, incident: a wrong index
action 23, request: consume as a member
action 24, request: follow the leader
action 24, client: kafka-3
action 24, order of effects: 3
action 24, pause: Effects(2)
action 25, request: share jobs
action 25, client: topics-2
action 25, step: retry
action 25, order of effects: 3
action 25, pause: Milliseconds(60)
action 26, request: follow the leader
action 26, partition: 2
action 26, order of effects: 1
action 26, pause: Effects(0)
action 27, incident: a wrong index
action 28, request: look at commits
action 28, group: Members
action 28, order of effects: 4
action 28, pause: Effects(2)
action 29, request: consume with an epoch
action 29, client: kafka-2
action 29, step: old epoch
action 29, order of effects: 2
action 29, pause: Effects(5)
action 30, request: share
action 30, step: acknowledge
action 30, configures first: yes
action 30, order of effects: 1
action 30, pause: WithoutForces
action 31, incident: takeover after a deletion
action 31, log: 1
action 31, codec: lz4
action 32, request: consume with an epoch
action 32, order of effects: 3
action 32, pause: Milliseconds(4)
action 33, request: consume as a member
action 33, client: kafka-2
action 33, pause: Effects(0)
action 34, incident: damage after a deletion
action 34, log: 1
action 34, a reader finds it: yes
action 34, a start is tried first: yes
action 35, request: follow the leader
action 35, client: kafka-3
action 35, order of effects: 3
action 35, pause: Effects(0)
action 36, request: follow the leader
action 36, client: kafka-2
action 36, order of effects: 1
action 37, incident: full disk
action 38, request: follow the leader
action 38, partition: 1
action 38, order of effects: 2
action 38, pause: PrimaryOnly
action 39, incident: room
action 40, request: share jobs
action 40, client: topics-2
action 40, step: fail
action 40, lease ms: 20
action 40, wait ms: 3
action 40, order of effects: 3
action 40, pause: Effects(0)
action 41, request: share
action 41, client: kafka-3
action 41, order of effects: 1
action 41, pause: Effects(0)
action 42, request: publish
action 42, key: foobar
action 42, tombstone: yes
action 42, by key: yes
action 42, unforced: Some(Accepted)
action 42, order of effects: 2
action 43, request: publish
action 43, client: topics-2
action 43, partition: 2
action 43, messages: 4
action 43, key: foobar
action 43, tombstone: yes
action 43, key #2: 21
action 43, bytes: 30
action 43, key #3: abc
action 43, key #4: abc
action 43, bytes #3: 30
action 43, replicated: yes
action 43, order of effects: 4
action 43, pause: Effects(1)
action 44, request: publish
action 44, client: kafka-1
action 44, partition: 1
action 44, messages: 2
action 44, bytes: 200
action 44, bytes #2: 30
action 44, replicated: yes
action 44, pause: Effects(2)
action 45, request: publish
action 45, client: kafka-3
action 45, partition: 1
action 45, key: 21
action 45, tombstone: yes
action 45, replicated: yes
action 45, order of effects: 3
action 45, pause: Milliseconds(4)
action 46, incident: takeover behind a reader
action 46, write in progress to topics/orders/watermark at 0: 48 bytes done
action 46, messages #2: 2
action 47, request: delete a queue
action 47, client: topics-1
action 48, request: consume a partition
action 48, client: kafka-2
action 48, order of effects: 2
action 49, incident: disconnect
action 50, request: follow the leader
action 50, order of effects: 1
action 51, incident: a group runs ahead
action 51, log: 2
action 52, request: follow the leader
action 52, client: kafka-3
action 52, order of effects: 1
action 52, pause: Effects(5)
action 53, request: publish
action 53, client: topics-2
action 53, key: rare
action 53, tombstone: yes
action 53, order of effects: 1
action 53, pause: PrimaryOnly
action 54, request: share
action 54, step: reset
action 54, order of effects: 4
action 54, pause: WithoutForces
action 55, request: follow the leader
action 55, partition: 2
action 55, order of effects: 2
action 56, request: publish
action 56, client: topics-2
action 56, partition: 2
action 56, key: 21
action 56, bytes: 30
action 56, replicated: yes
action 56, order of effects: 1
action 57, request: consume with an epoch
action 57, step: keeps its partitions
action 57, assignor: Some(range)
action 57, order of effects: 1
action 58, request: share
action 58, step: acknowledge
action 58, most: 3
action 58, wait ms: 0
action 58, order of effects: 1
action 59, request: consume in order
action 59, client: topics-1
action 59, most: 3
action 59, order of effects: 3
action 60, request: share jobs
action 60, partition: 2
action 60, most: 3
action 60, lease ms: 20
action 61, request: follow the leader
action 61, partition: 2
action 61, order of effects: 4
action 61, pause: Effects(1)
action 62, request: follow the leader
action 62, client: kafka-3
action 62, partition: 1
action 62, order of effects: 3
action 62, pause: Milliseconds(4)
action 63, request: follow the leader
action 63, client: kafka-2
action 63, partition: 2
action 63, order of effects: 1
action 63, pause: Effects(0)
action 64, request: follow the leader
action 64, client: kafka-2
action 64, order of effects: 1
action 64, pause: Effects(1)
action 65, request: share
action 65, client: kafka-2
action 65, step: fetch
action 66, request: set a record rule
action 66, client: kafka-2
action 67, incident: broken copy
action 67, copy: 1
action 67, how: hangs
action 68, request: follow the leader
action 68, client: kafka-3
action 69, request: consume as a member
action 69, pause: OneIsLate
action 69, effects before it: 7
action 70, request: read
action 70, client: topics-2
action 70, partition: 2
action 70, most: 1
action 70, order of effects: 3
action 71, request: delete a queue
action 71, client: topics-2
action 71, partition: 1
action 72, request: share
action 72, client: kafka-3
action 72, step: reset
action 72, partition: 2
action 72, offset #2: end
action 72, offset #3: middle
action 72, order of effects: 2
action 72, pause: PrimaryOnly
action 73, incident: full disk
action 73, sectors left: 10
action 74, request: share jobs
action 74, client: topics-2
action 74, step: cancel
action 74, from the end: 4
action 74, pause: OneIsLate
action 74, effects before it: 7
action 75, request: share
action 75, acknowledges: 2
action 75, result: release
action 75, most: 1
action 75, order of effects: 1
action 76, request: consume with an epoch
action 76, client: kafka-3
action 76, order of effects: 4
action 76, pause: Effects(2)
action 77, request: share
action 77, client: kafka-2
action 77, step: acknowledge
action 77, most: 3
action 77, order of effects: 4
action 77, pause: Milliseconds(4)
action 78, incident: members go on
action 78, turns: 12
action 78, turn 1, step: consume
action 78, turn 2, step: consume
action 78, turn 2, assignor: Some(uniform)
action 78, turn 3, step: consume
action 78, turn 5, step: consume
action 78, turn 6, step: wrong id
action 78, turn 7, step: subscribe
action 78, turn 7, one topic: yes
action 78, turn 7, assignor: Some(range)
action 78, turn 8, step: bare heartbeat
action 78, turn 9, step: consume
action 78, turn 10, step: consume
action 78, turn 11, step: old epoch
action 79, request: follow the leader
action 79, pause: Effects(0)
action 80, request: consume in order
action 80, client: topics-1
action 80, partition: 1
action 80, step: fetch
action 80, wait ms: 3
action 80, order of effects: 2
action 80, pause: Milliseconds(1200)
action 81, request: alter a topic
action 81, client: topics-1
action 81, pause: Effects(1)
action 82, request: share
action 82, client: kafka-2
action 82, acknowledges: 1
action 82, result: reject
action 82, most: 3
action 82, wait ms: 0
action 82, order of effects: 2
action 82, pause: Effects(0)
action 83, request: follow the leader
action 83, partition: 1
action 83, order of effects: 3
action 83, pause: WithoutForces
action 84, request: follow the leader
action 84, partition: 1
action 85, incident: disconnect
action 85, a malformed request: yes
action 85, malformed: verb
action 86, request: consume with an epoch
action 86, step: consume
action 86, order of effects: 4
action 86, pause: WithoutForces
action 87, request: follow the leader
action 87, client: kafka-2
action 87, partition: 2
action 87, order of effects: 1
action 87, pause: Effects(0)
action 88, request: consume as a member
action 88, step: rejoin
action 88, order of effects: 3
action 88, pause: OneIsLate
action 89, incident: a group runs ahead
action 89, a member joins first: yes
action 89, step: heartbeat
action 89, step #3: heartbeat
action 90, incident: power loss
action 90, at a later effect: yes
action 90, at: Force
action 91, request: follow the leader
action 91, client: kafka-2
action 91, partition: 1
action 91, pause: PrimaryOnly
action 92, request: consume with an epoch
action 92, client: kafka-2
action 92, step: consume
action 92, order of effects: 3
action 93, request: follow the leader
action 93, client: kafka-3
action 93, order of effects: 3
action 93, pause: WithoutForces
action 94, incident: damage after a deletion
action 94, codec: snappy
action 94, a start is tried first: yes
action 94, start 2, the repair loses power: Some(150)
action 94, start 2, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 94, start 2, disk0, length of topics/orders/queues/shared/log/00000000000000000002.log: 1 back from the newest
action 94, start 2, disk0, dirty sectors of topics/orders/watermark: each by itself
action 94, start 2, disk0, dirty sectors of topics/orders%231/queues/shared/watermark: each by itself
action 94, start 2, disk0, sector 0 of topics/orders%231/queues/shared/watermark: stale (3)
action 94, start 2, disk0, length of topics/orders%232/queues/shared/log/00000000000000000000.log #2: 29 back from the newest
action 94, start 2, disk0, dirty sectors of topics/orders%232/queues/shared/log/00000000000000000000.log: each by itself
action 94, start 2, disk0, sector 0 of topics/orders%232/queues/shared/log/00000000000000000000.log: stale
action 94, start 2, disk0, sector 1 of topics/orders%232/queues/shared/log/00000000000000000000.log: garbage
action 94, start 2, disk0, garbage in sector 1 of topics/orders%232/queues/shared/log/00000000000000000000.log: pattern 15941
action 94, start 2, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 94, start 2, disk1, sector 0 of topics/__kafka_commits/watermark: old
action 94, start 2, disk1, length of topics/orders/queues/shared/log/00000000000000000002.log #2: 180 back from the newest
action 94, start 2, disk1, dirty sectors of topics/orders/queues/shared/log/00000000000000000002.log: each by itself
action 94, start 2, disk1, dirty sectors of topics/orders/watermark: each by itself
action 94, start 2, disk1, sector 0 of topics/orders/watermark: zero
action 94, start 2, disk1, length of topics/orders%232/queues/shared/log/00000000000000000000.log: 2 back from the newest
action 94, start 2, disk2, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 94, start 2, disk2, sector 0 of topics/__kafka_commits/watermark: stale
action 94, start 2, disk2, length of topics/orders/queues/shared/log/00000000000000000002.log: 1 back from the newest
action 94, start 2, disk2, length of topics/orders%232/queues/shared/log/00000000000000000000.log: 2 back from the newest
action 94, start 2, disk2, dirty sectors of topics/orders%232/watermark: each by itself
action 95, request: consume with an epoch
action 96, request: share
action 96, client: kafka-3
action 97, request: share
action 97, step: acknowledge
action 97, most: 3
action 97, order of effects: 2
action 98, incident: restore
action 99, request: consume a partition
action 99, partition: 2
action 99, order of effects: 4
action 99, pause: PrimaryOnly
action 100, request: consume with an epoch
action 100, step: consume
action 100, assignor: Some(range)
action 100, order of effects: 1
action 100, pause: Effects(1)
action 101, request: follow the leader
action 101, pause: Effects(2)
action 102, request: follow the leader
action 102, partition: 2
action 102, order of effects: 2
action 103, incident: power loss
action 103, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 103, disk0, sector 0 of topics/__kafka_commits/watermark: stale
action 103, disk0, length of topics/orders/queues/shared/log/00000000000000000003.log #2: 266 back from the newest
action 103, disk0, dirty sectors of topics/orders/queues/shared/log/00000000000000000003.log: each by itself
action 103, disk0, sector 1 of topics/orders/queues/shared/log/00000000000000000003.log: garbage
action 103, disk0, garbage in sector 1 of topics/orders/queues/shared/log/00000000000000000003.log: pattern 7377
action 103, disk0, length of topics/orders%231/queues/shared/log/00000000000000000002.log #2: 34 back from the newest
action 103, disk0, dirty sectors of topics/orders%231/queues/shared/log/00000000000000000002.log: in runs
action 103, disk0, sector 0 of topics/orders%231/queues/shared/log/00000000000000000002.log: as the one before (2)
action 103, disk0, sector 1 of topics/orders%231/queues/shared/log/00000000000000000002.log: as the one before (2)
action 103, disk0, dirty sectors of topics/orders%231/watermark: each by itself
action 103, disk0, dirty sectors of topics/orders%232/queues/shared/watermark: each by itself
action 103, disk0, sector 0 of topics/orders%232/queues/shared/watermark: stale (2)
action 103, disk1, 148 unforced operations on names: all lost
action 103, disk1, length of topics/orders/queues/shared/log/00000000000000000003.log #2: 89 back from the newest
action 103, disk1, length of topics/orders%231/queues/shared/log/00000000000000000002.log #2: 328 back from the newest
action 103, disk1, dirty sectors of topics/orders%231/queues/shared/log/00000000000000000002.log: each by itself
action 103, disk1, sector 0 of topics/orders%231/queues/shared/log/00000000000000000002.log: stale (2)
action 103, disk2, 148 unforced operations on names: all lost
action 103, disk2, length of topics/orders/queues/shared/log/00000000000000000003.log: 1 back from the newest
action 103, disk2, length of topics/orders%231/queues/shared/log/00000000000000000002.log #2: 128 back from the newest
action 103, start 1, the store is away: yes
action 103, start 1, disk2: is lost
action 103, start 1, interrupted: Some(Kill)
action 103, start 1, at a tender spot: yes
action 103, start 1, spot: (Remove, .log)
action 103, start 1, after so many: 1
action 104, request: consume a partition
action 104, order of effects: 3
action 104, pause: PrimaryOnly
action 105, request: consume with an epoch
action 105, step: consume
action 105, order of effects: 2
action 105, pause: Effects(0)
action 106, request: consume a partition
action 106, partition: 2
action 106, most: 1
action 106, order of effects: 3
action 106, pause: Effects(1)
action 107, request: consume in order
action 107, partition: 1
action 107, most: 1
action 107, order of effects: 1
action 108, request: publish
action 108, client: kafka-3
action 108, partition: 1
action 108, codec: gzip
action 108, more messages: 1
action 108, key #2: 21
action 108, replicated: yes
action 108, order of effects: 3
action 109, request: consume with an epoch
action 109, client: kafka-2
action 109, step: old epoch
action 110, request: publish
action 110, client: topics-2
action 110, partition: 1
action 110, messages: 2
action 110, key: abc
action 110, tombstone: yes
action 110, key #2: foobar
action 110, order of effects: 3
action 110, pause: OneIsLate
action 110, effects before it: 5
action 111, request: follow the leader
action 111, order of effects: 2
action 111, pause: Effects(5)
action 112, incident: a scrub
action 113, incident: a share group is reset
action 113, a job is cancelled first: yes
action 103, start 1, write in progress to topics/orders/queues/shared/watermark at 0: 48 bytes done
action 103, start 1, write in progress to topics/orders/queues/shared/log/00000000000000000006.log at 1024: 97 bytes done
action 103, start 1, offset: near the end
action 103, start 1, offset #2: near the end
action 103, start 1, offset #3: near the end
action 103, start 1, pause: Milliseconds(1200)
action 103, start 1, start 1, disk0: fails
action 103, start 1, start 1, disk1: is lost
action 103, start 1, start 2, disk0: fails
action 103, start 1, start 2, at one of the rarest effects: Some(PowerLoss)
action 103, start 1, start 3, disk0: fails
action 103, start 1, start 3, disk2: hangs
action 103, start 1, start 3, at one of the rarest effects: Some(Kill)
action 103, start 1, start 4, disk0: hangs
action 103, start 1, start 4, disk1: hangs
action 103, start 1, start 4, interrupted: Some(Kill)
action 103, start 1, start 4, at a rare effect: yes
action 103, start 1, start 4, at: Reserve
action 103, start 1, start 4, at the first one: yes
action 114, request: publish
action 114, client: topics-2
action 114, messages: 4
action 114, key: 21
action 114, bytes #2: 30
action 114, key #3: abc
action 114, key #4: abc
action 114, bytes #4: 30
action 115, request: read
action 115, partition: 2
action 115, most: 3
action 115, order of effects: 3
action 115, pause: Effects(2)
action 116, request: follow the leader
action 116, partition: 2
action 116, order of effects: 2
action 116, pause: Milliseconds(4)
action 117, request: consume as a member
action 117, client: kafka-2
action 117, order of effects: 4
action 117, pause: WithoutForces
action 118, request: consume as a member
action 118, client: kafka-3
action 118, metadata: 1
action 118, order of effects: 4
action 119, request: consume with an epoch
action 119, order of effects: 4
action 120, request: share
action 120, most: 3
action 120, order of effects: 2
action 120, pause: Effects(2)
action 121, request: publish
action 121, client: kafka-1
action 121, codec: snappy
action 121, more messages: 5
action 121, key: rare
action 121, tombstone: yes
action 121, bytes: 200
action 121, key #3: abc
action 121, key #5: abc
action 121, key #6: 21
action 121, bytes #5: 30
action 121, replicated: yes
action 121, order of effects: 2
action 122, request: publish
action 122, partition: 2
action 122, key: abc
action 122, bytes: 30
action 122, order of effects: 3
action 123, request: consume with an epoch
action 123, step: leave
action 123, order of effects: 3
action 123, pause: PrimaryOnly
action 124, request: consume with an epoch
action 124, client: kafka-2
action 124, step: bare heartbeat
action 124, pause: Milliseconds(4)
action 125, request: follow the leader
action 125, order of effects: 2
action 126, request: read
action 126, client: topics-2
action 126, partition: 2
action 126, most: 1
action 126, offset: near the end
action 126, order of effects: 3
action 127, request: consume in order
action 127, partition: 1
action 127, most: 3
action 127, wait ms: 3
action 127, order of effects: 2
action 127, pause: PrimaryOnly
action 128, request: follow the leader
action 128, client: kafka-3
action 128, partition: 2
action 128, order of effects: 4
action 128, pause: Effects(1)
action 129, request: share
action 129, client: kafka-2
action 129, wait ms: 0
action 129, order of effects: 2
action 129, pause: Effects(1)
action 130, request: follow the leader
action 130, partition: 1
action 130, order of effects: 1
action 130, pause: PrimaryOnly
action 131, request: share jobs
action 131, client: topics-1
action 131, step: cancel
action 131, from the end: 5
action 131, order of effects: 1
action 131, pause: Effects(0)
action 132, request: consume as a member
action 132, client: kafka-2
action 132, step: heartbeat
action 132, order of effects: 1
action 132, pause: Effects(0)
action 133, request: follow the leader
action 133, partition: 1
action 134, request: follow the leader
action 134, order of effects: 2
action 134, pause: WithoutForces
action 135, request: publish
action 135, client: line-2
action 135, partition: 1
action 135, replicated: yes
action 135, order of effects: 4
action 135, pause: Effects(1)
action 136, incident: takeover after a deletion
action 136, log: 2
action 136, codec: lz4
action 137, request: read
action 137, partition: 1
action 137, most: 3
action 137, order of effects: 2
action 137, pause: Effects(5)
action 138, incident: power loss
action 138, at a later effect: yes
action 138, at a tender spot: yes
action 138, spot: (Remove, .log)
action 139, request: follow the leader
action 139, client: kafka-3
action 139, partition: 1
action 139, order of effects: 4
action 140, incident: restore
action 141, request: consume with an epoch
action 141, step: consume
action 141, one topic: yes
action 141, assignor: Some(range)
action 142, incident: a share group is reset
action 142, a job is cancelled first: yes
action 142, partition: 2
action 142, wait ms: 3
action 138, write in progress to topics/orders%232/queues/shared/log/00000000000000000004.log at 1830: 49 bytes done
action 138, disk0, length of topics/orders%232/queues/shared/log/00000000000000000004.log: 1 back from the newest
action 138, disk0, dirty sectors of topics/orders%232/queues/shared/log/00000000000000000004.log: all old
action 138, disk1, removal of topics/orders%232/queues/shared/log/00000000000000000000.log: lost
action 138, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 138, disk1, sector 0 of topics/__kafka_commits/watermark: stale (3)
action 138, disk1, dirty sectors of topics/orders/queues/shared/watermark: each by itself
action 138, disk1, sector 0 of topics/orders/queues/shared/watermark: stale (2)
action 138, disk1, length of topics/orders%232/queues/shared/log/00000000000000000004.log #2: 301 back from the newest
action 138, disk1, dirty sectors of topics/orders%232/queues/shared/log/00000000000000000004.log: in runs
action 138, disk1, sector 3 of topics/orders%232/queues/shared/log/00000000000000000004.log: as the one before (2)
action 138, disk1, sector 4 of topics/orders%232/queues/shared/log/00000000000000000004.log: another
action 138, disk1, sector 4 of topics/orders%232/queues/shared/log/00000000000000000004.log #2: stale
action 138, disk2, 225 unforced operations on names: each by itself
action 138, disk2, length of damaged/1/topics/orders/queues/shared/log/00000000000000000016.log #2: 359 back from the newest
action 138, disk2, length of topics/orders%232/queues/shared/log/00000000000000000004.log #2: 137 back from the newest
action 138, disk2, dirty sectors of topics/orders%232/queues/shared/log/00000000000000000004.log: the first ones new
action 138, disk2, new sectors of topics/orders%232/queues/shared/log/00000000000000000004.log: all but the last 1
action 138, partition: 1
action 138, offset: end
action 138, offset #2: end
action 138, offset #3: near the end
action 138, order of effects: 4
action 138, pause: Effects(2)
action 138, start 1, the power fails first: yes
action 138, start 1, disk2: fails
action 138, start 1, interrupted: Some(PowerLoss)
action 138, start 1, within: 8
action 138, start 1, at a rare effect: yes
action 138, start 1, after so many: 7
action 138, start 2, disk0: hangs
action 138, start 2, disk2: is lost
action 138, start 3, the store is away: yes
action 138, start 3, interrupted: Some(IoError)
action 138, start 3, within: 8
action 138, start 3, at a tender spot: yes
action 138, start 3, spot: (ForceDir, topics)
action 138, start 4, the store is away: yes
action 138, start 4, disk2: hangs
action 138, start 4, interrupted: Some(PowerLoss)
action 138, start 4, at a rare effect: yes
action 138, start 4, at: MakeDir
action 138, start 4, at the first one: yes
action 143, incident: disconnect
action 144, request: consume a partition
action 144, partition: 1
action 144, order of effects: 2
action 144, pause: PrimaryOnly
action 145, incident: disconnect
action 145, a malformed request: yes
action 145, protocol: redis
action 146, request: follow the leader
action 146, client: kafka-3
action 146, partition: 2
action 146, order of effects: 2
action 146, pause: PrimaryOnly
action 147, request: follow the leader
action 147, partition: 1
action 147, order of effects: 4
action 147, pause: WithoutForces
action 148, request: follow the leader
action 148, order of effects: 3
action 148, pause: PrimaryOnly
action 149, request: follow the leader
action 149, partition: 2
action 149, order of effects: 2
action 138, start 4, disk1, dirty sectors of topics/orders%231/watermark: each by itself
action 138, start 4, disk1, sector 0 of topics/orders%231/watermark: stale (2)
action 138, start 4, disk1, dirty sectors of topics/orders%232/watermark: each by itself
action 138, start 4, disk1, sector 0 of topics/orders%232/watermark: stale
action 138, start 4, disk2, the data directory itself: lost
action 138, start 4, start 1, the power fails first: yes
action 138, start 4, start 1, disk1: hangs
action 138, start 4, start 1, interrupted: Some(IoError)
action 138, start 4, start 1, within: 8
action 138, start 4, start 1, at: ForceDir
action 138, start 4, start 1, after so many: 7
action 138, start 4, start 2, at one of the rarest effects: Some(Kill)
action 138, start 4, start 2, after so many: 2
action 150, request: share
action 150, step: accept any
action 150, configures first: yes
action 150, order of effects: 4
action 150, pause: Effects(0)
action 151, incident: members go on
action 151, turn 0, step: consume
action 138, start 4, start 2, write in progress to topics.new/orders%231/log/00000000000000000067.log at 256: 128 bytes done
action 151, turn 1, step: consume
action 151, turn 1, by pattern: yes
action 151, turn 2, step: consume
action 151, turn 3, step: keeps its partitions
action 151, turn 4, step: consume
action 151, turn 4, one topic: yes
action 151, turn 5, step: consume
action 151, start 1, disk2: hangs
action 152, request: publish
action 152, client: topics-2
action 152, partition: 2
action 152, key: 21
action 152, order of effects: 2
action 153, request: consume in order
action 153, most: 1
action 154, incident: disconnect
action 155, request: consume as a member
action 155, order of effects: 2
action 155, pause: PrimaryOnly
action 156, request: share
action 156, order of effects: 2
action 156, pause: Effects(1)
action 157, request: follow the leader
action 157, partition: 2
action 157, order of effects: 1
action 157, pause: WithoutForces
action 158, request: share
action 158, step: acknowledge
action 158, wait ms: 0
action 158, pause: PrimaryOnly
action 159, incident: broken copy
action 159, how: hangs for forces
action 160, incident: broken copy
action 161, request: share
action 161, acknowledges: 2
action 161, most: 1
action 161, wait ms: 0
action 161, order of effects: 1
action 161, pause: PrimaryOnly
action 162, request: publish
action 162, client: kafka-1
action 162, partition: 2
action 162, codec: gzip
action 162, more messages: 1
action 162, key: 21
action 162, tombstone: yes
action 162, key #2: 21
action 162, bytes: 200
action 162, replicated: yes
action 162, pause: Effects(1)
action 163, request: consume as a member
action 164, incident: disconnect
action 165, request: publish
action 165, client: kafka-2
action 165, codec: zstd
action 165, more messages: 5
action 165, key: abc
action 165, key #2: foobar
action 165, key #5: 21
action 165, key #6: abc
action 165, bytes #6: 30
action 165, order of effects: 4
action 165, pause: Effects(0)
action 166, request: look at commits
action 166, group: Members
action 166, order of effects: 2
action 166, pause: WithoutForces
action 167, request: follow the leader
action 167, client: kafka-2
action 167, partition: 1
action 167, order of effects: 1
action 167, pause: Milliseconds(4)
action 168, incident: kill
action 168, at a later effect: yes
action 168, at: Force
action 168, after so many: 1
action 169, request: share
action 169, step: fetch
action 169, most: 3
action 169, wait ms: 0
action 169, order of effects: 4
action 168, write in progress to topics/orders/queues/shared/watermark at 0: 24 bytes done
action 168, start 1, disk2: hangs
action 168, start 1, interrupted: Some(Kill)
action 168, start 1, within: 8
action 168, start 1, at: Create
action 168, start 1, after so many: 3
action 168, start 2, the recovery is audited: yes
action 168, start 2, effects until the first kill: 8
action 168, start 2, disk0: is lost
action 168, start 2, at one of the rarest effects: Some(PowerLoss)
action 168, start 2, disk1, length of topics/orders/log/00000000000000000044.log: 1 back from the newest
action 168, start 2, disk1, dirty sectors of topics/orders/log/00000000000000000044.log: each by itself
action 168, start 2, disk1, dirty sectors of topics/orders/queues/shared/watermark: each by itself
action 168, start 2, disk1, sector 0 of topics/orders/queues/shared/watermark: stale
action 168, start 2, disk1, dirty sectors of topics/orders%231/watermark: each by itself
action 168, start 2, disk1, sector 0 of topics/orders%231/watermark: garbage
action 168, start 2, disk1, garbage in sector 0 of topics/orders%231/watermark: pattern 7425
action 168, start 2, disk1, dirty sectors of topics/orders%231.dead/watermark: each by itself
action 168, start 2, disk1, sector 0 of topics/orders%231.dead/watermark: garbage
action 168, start 2, disk1, garbage in sector 0 of topics/orders%231.dead/watermark: pattern 47253
action 168, start 2, disk1, dirty sectors of topics/orders%232/watermark: each by itself
action 168, start 2, disk1, sector 0 of topics/orders%232/watermark: old
action 168, start 2, disk2, 108 unforced operations on names: all lost
action 168, start 3, the power fails first: yes
action 168, start 3, disk0: fails
action 168, start 3, disk2: hangs
action 168, start 3, at one of the rarest effects: Some(Kill)
action 168, start 4, the power fails first: yes
action 168, start 4, disk1: hangs
action 168, start 4, interrupted: Some(PowerLoss)
action 168, start 4, at: Read
action 168, start 4, after so many: 3
action 170, incident: takeover after a deletion
action 170, log: 1
action 170, codec: lz4
action 171, request: consume as a member
action 171, metadata: 1
action 171, order of effects: 3
action 171, pause: Effects(1)
action 172, incident: damage after a deletion
action 172, codec: gzip
action 172, a reader finds it: yes
action 172, a start is tried first: yes
action 173, incident: io error
action 173, at a rare effect: yes
action 173, at: List
action 173, after so many: 4
action 174, request: publish
action 174, key: 21
action 174, tombstone: yes
action 174, replicated: yes
action 174, order of effects: 1
action 174, pause: Effects(5)
action 175, incident: full disk
action 175, sectors left: 2
action 176, incident: a group runs ahead
action 176, log: 2
action 177, request: follow the leader
action 177, client: kafka-2
action 177, partition: 2
action 177, order of effects: 2
action 177, pause: WithoutForces
action 178, incident: room
action 179, request: consume with an epoch
action 179, order of effects: 3
action 179, pause: Milliseconds(60)
action 180, request: read
action 180, client: kafka-1
action 180, partition: 2
action 180, most: 1
action 180, offset: near the end
action 180, order of effects: 4
action 181, request: consume as a member
action 181, step: heartbeat
action 181, order of effects: 1
action 182, request: share jobs
action 182, lease ms: 20
action 182, pause: Milliseconds(4)
action 183, request: consume with an epoch
action 183, step: consume
action 183, order of effects: 3
action 184, incident: disconnect
action 185, request: publish
action 185, client: line-2
action 185, partition: 1
action 185, bytes: 30
action 185, unforced: Some(Written)
action 185, order of effects: 2
action 185, pause: Effects(2)
action 186, incident: damage after a deletion
action 186, codec: snappy
action 187, request: consume with an epoch
action 187, step: consume
action 187, commits: yes
action 187, most: 1
action 187, wait ms: 3
action 187, order of effects: 3
action 187, pause: Effects(0)
action 188, incident: false torn tail
action 188, log: 2
action 189, request: consume with an epoch
action 189, client: kafka-3
action 189, step: consume
action 189, order of effects: 3
action 190, request: consume in order
action 190, step: too far
action 190, seeks: yes
action 190, order of effects: 3
action 191, incident: takeover after a deletion
action 191, log: 2
action 191, in a transaction: yes
action 192, incident: broken copy
action 193, request: share
action 193, one partition: yes
action 193, most: 3
action 193, order of effects: 4
action 194, incident: mend copies
action 195, request: consume with an epoch
action 195, step: old epoch
action 195, most: 3
action 195, wait ms: 3
action 195, order of effects: 2
action 195, pause: Effects(1)
action 196, incident: a group runs ahead
action 196, a member joins first: yes
action 196, step: old generation
action 196, step #2: rejoin
action 197, request: follow the leader
action 197, partition: 2
action 197, order of effects: 2
action 198, request: consume a partition
action 198, client: kafka-3
action 198, order of effects: 3
action 198, pause: Milliseconds(4)
action 199, request: follow the leader
action 199, partition: 1
action 199, order of effects: 4
action 199, pause: Milliseconds(60)
action 200, request: consume with an epoch
action 200, step: consume
action 200, order of effects: 4
calm, a copy stays broken: yes
calm, copy: 1
calm, how: hangs for changes
calm, by pattern: yes
calm, assignor: Some(range)
calm, assignor #2: Some(uniform)
calm, a share consumer works #2: yes
calm, a share consumer works #3: yes
calm, a share consumer works #5: yes
calm, a static member restarts: yes
calm, disk0, 263 unforced operations on names: all lost
calm, disk0, dirty sectors of topics/orders%231/queues/shared/watermark: each by itself
calm, disk0, dirty sectors of topics/orders%232/queues/shared/watermark: each by itself
calm, disk0, sector 0 of topics/orders%232/queues/shared/watermark: zero
calm, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
calm, disk1, sector 0 of topics/__kafka_commits/watermark: stale (2)
calm, disk1, dirty sectors of topics/orders%230.dead/watermark: each by itself
calm, disk1, dirty sectors of topics/orders%231/queues/shared/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231/queues/shared/watermark: old
calm, disk1, dirty sectors of topics/orders%231.dead/queues/redrive/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231.dead/queues/redrive/watermark: garbage
calm, disk1, garbage in sector 0 of topics/orders%231.dead/queues/redrive/watermark: pattern 47933
calm, disk1, dirty sectors of topics/orders%231.dead/watermark: each by itself
calm, disk1, sector 0 of topics/orders%231.dead/watermark: stale (3)
calm, disk1, dirty sectors of topics/orders%232/queues/shared/watermark: each by itself
calm, disk1, sector 0 of topics/orders%232/queues/shared/watermark: stale
calm, disk2, 583 unforced operations on names: each by itself
