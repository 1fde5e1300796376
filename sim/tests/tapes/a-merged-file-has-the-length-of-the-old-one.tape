# plimsoll-sim tape 2
# After a power loss the start did not cut it back, and the scrub reported damage
plan, line: yes
plan, kafka: yes
plan, partitions: yes
plan, compaction: yes
plan, retention: yes
plan, kafka-groups: yes
plan, queues: yes
plan, jobs: yes
plan, dedup: yes
plan, copies: yes
plan, takeover: yes
plan, repair: yes
plan, compression: yes
plan, kafka-txns: yes
plan, power-loss: yes
plan, stop: yes
plan, full-disk: yes
plan, io-error: yes
plan, damage: yes
plan, directories: 2
plan, file system: btrfs
plan, severity: 2
plan, favourite action: 4
plan, actions: 80
plan, journal bytes: 4096
plan, commit log bytes: 0
plan, ballast bytes: 8192
plan, recent bytes: 0
plan, index stride: 150
plan, check before ready: 1
plan, copy whole bytes: 0
plan, thresholds divided by: 64
plan, idle anchor ms: 20
plan, disk full retry ms: 50
plan, copy timeout ms: 50
plan, replicated wait ms: 0
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 0, retains: ByAge
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 1000
plan, topic 0, roll ms: 30
plan, topic 0, record rule: Some(LogAppendTime)
plan, topic 1, partitions: 2
plan, topic 1, retains: Unconsumed
plan, topic 1, compacts: yes
plan, topic 1, compact max lag ms: 500
beginning, start 1, at one of the rarest effects: Some(PowerLoss)
action 1, request: follow the leader
action 1, client: kafka-3
action 1, partition: 1
action 1, order of effects: 3
action 1, pause: Milliseconds(1200)
action 2, request: consume a partition
action 2, partition: 1
action 2, order of effects: 1
action 2, pause: WithoutForces
action 3, request: consume a partition
action 3, client: kafka-3
action 3, topic: 1
action 3, order of effects: 4
action 3, pause: Effects(1)
action 4, request: transact in Kafka
action 4, timeout ms: 50
action 4, order of effects: 2
action 5, incident: takeover
action 6, request: work on jobs
action 6, client: topics-2
action 6, queue: ByKey
action 6, step: fail
action 6, partition: 1
action 6, order of effects: 1
action 7, request: work
action 7, client: topics-2
action 7, wait ms: 3
action 7, order of effects: 2
action 7, pause: Milliseconds(4)
action 8, request: work
action 8, client: topics-1
action 8, topic: 1
action 8, wait ms: 3
action 8, order of effects: 4
action 9, request: work on jobs
action 9, client: topics-1
action 9, topic: 1
action 9, partition: 1
action 9, order of effects: 2
action 10, request: transact in Kafka
action 10, client: kafka-2
action 10, timeout ms: 3000
action 10, order of effects: 3
action 10, pause: Effects(0)
action 11, request: work on jobs
action 11, step: configure
action 11, partition: 1
action 11, order of effects: 4
action 11, pause: Effects(5)
action 12, request: transact in Kafka
action 12, partition: 1
action 12, codec: zstd
action 12, more messages: 5
action 12, key: abc
action 12, bytes: 200
action 12, key #2: foobar
action 12, delay ms #2: 100
action 12, key #3: abc
action 12, key #4: foobar
action 12, bytes #4: 30
action 12, delay ms #4: 1500
action 12, key #6: foobar
action 12, order of effects: 1
action 13, incident: false torn tail
action 13, log: 2
action 13, on a full disk: yes
action 14, request: transact in Kafka
action 14, client: kafka-2
action 14, topic: 1
action 14, partition: 1
action 14, codec: zstd
action 14, more messages: 2
action 14, key: abc
action 14, bytes #2: 30
action 14, pause: Effects(1)
action 15, request: read dead letters
action 15, client: line-2
action 15, topic: 1
action 15, order of effects: 4
action 15, pause: WithoutForces
action 16, request: read
action 16, client: topics-2
action 16, topic: 1
action 16, most: 3
action 16, offset: near the end
action 16, order of effects: 1
action 17, request: transact in Kafka
action 17, order of effects: 2
action 17, pause: Effects(2)
action 18, request: transact in Kafka
action 18, timeout ms: 50
action 18, order of effects: 2
action 18, pause: Effects(0)
action 19, request: consume as a member
action 19, client: kafka-3
action 19, order of effects: 2
action 19, pause: Milliseconds(4)
action 20, request: work
action 20, client: line-2
action 20, partition: 1
action 20, most: 1
action 20, order of effects: 4
action 20, pause: Effects(5)
action 21, request: work on jobs
action 21, client: topics-2
action 21, step: fail
action 21, partition: 1
action 21, most: 3
action 21, order of effects: 3
action 21, pause: Effects(2)
action 22, incident: power loss
action 22, disk0, length of ballast #2: 2564 back from the newest
action 22, disk0, dirty sectors of ballast: the first ones new
action 22, disk0, new sectors of ballast: all but the last 4
action 22, disk0, length of reserve #2: 373 back from the newest
action 22, disk0, dirty sectors of reserve: the first ones new
action 22, disk0, new sectors of reserve: all but the last 6
action 22, disk0, length of topics/__kafka_commits/log/00000000000000000003.index: 1 back from the newest
action 22, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 22, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 22, disk0, dirty sectors of topics/orders/watermark: each by itself
action 22, disk0, dirty sectors of topics/orders%231/queues/by%20key/watermark: each by itself
action 22, disk0, sector 0 of topics/orders%231/queues/by%20key/watermark: old
action 22, disk0, dirty sectors of topics/orders%231/watermark: each by itself
action 22, disk0, sector 0 of topics/orders%231/watermark: old
action 22, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
action 22, disk0, sector 0 of topics/race%3Afrance/queues/stream/watermark: old
action 22, disk0, dirty sectors of topics/race%3Afrance%231/queues/stream/watermark: each by itself
action 22, disk0, sector 0 of topics/race%3Afrance%231/queues/stream/watermark: old
action 22, disk1, the journal of 88 operations on names: the last 88 lost
action 22, disk1, length of reserve #2: 114 back from the newest
action 22, disk1, dirty sectors of reserve: the first ones new
action 22, disk1, new sectors of reserve: all but the last 4
action 22, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 22, disk1, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 22, disk1, sector 0 of topics/race%3Afrance/watermark: old
action 22, start 1, interrupted: Some(IoError)
action 22, start 1, within: 8
action 22, start 1, at: Remove
action 22, start 1, after so many: 5
action 23, request: transact in Kafka
action 23, topic: 1
action 23, key: abc
action 23, bytes: 30
action 23, order of effects: 3
action 23, pause: Milliseconds(4)
action 24, request: consume a partition
action 24, partition: 1
action 24, order of effects: 1
action 24, pause: Effects(0)
action 25, request: publish
action 25, topic: 1
action 25, bytes: 200
action 25, delay ms: 100
action 25, replicated: yes
action 25, order of effects: 1
action 26, request: publish with an id
action 26, client: line-2
action 26, topic: 1
action 26, partition: 1
action 26, key: 21
action 26, bytes: 30
action 26, text: yes
action 26, replicated: yes
action 26, order of effects: 3
action 27, request: work
action 27, client: topics-2
action 27, partition: 1
action 27, most: 1
action 27, lease ms: 20
action 27, order of effects: 2
action 27, pause: Effects(2)
action 28, request: transact in Kafka
action 28, client: kafka-3
action 28, takes any id: yes
action 28, order of effects: 1
action 29, request: publish with an id
action 29, client: topics-1
action 29, topic: 1
action 29, partition: 1
action 29, repeats: Some(5)
action 30, request: consume a partition
action 30, client: kafka-3
action 30, topic: 1
action 30, partition: 1
action 30, requires stable offsets: yes
action 30, order of effects: 1
action 30, pause: PrimaryOnly
action 31, incident: a producer goes on
action 31, steps: 12
action 31, timeout ms: 3000
action 31, producer #5: restarts
action 31, partition: 1
action 31, codec: zstd
action 31, more messages: 1
action 31, key: abc
action 31, key #2: abc
action 31, step #2: commit
action 31, messages #2: 4
action 31, codec #2: lz4
action 31, more messages #2: 5
action 31, key #3: abc
action 31, key #4: 21
action 31, key #5: 21
action 31, tombstone #5: yes
action 31, key #6: rare
action 31, tombstone #6: yes
action 31, key #7: abc
action 31, tombstone #7: yes
action 31, key #8: abc
action 31, tombstone #8: yes
action 31, key #9: foobar
action 31, tombstone #9: yes
action 31, bytes #5: 30
action 31, bytes #6: 30
action 31, topic #3: 1
action 31, codec #3: gzip
action 31, more messages #3: 2
action 31, key #12: 21
action 31, delay ms #7: 5
action 31, key #13: abc
action 31, delay ms #8: 100
action 31, key #14: 21
action 31, bytes #9: 200
action 31, delay ms #9: 100
action 32, request: transact in Kafka
action 32, partition: 1
action 32, bytes: 30
action 32, order of effects: 3
action 32, pause: Milliseconds(60)
action 33, request: transact in Kafka
action 33, client: kafka-3
action 33, order of effects: 2
action 33, pause: Effects(0)
action 34, incident: full disk
action 34, sectors left: 2
action 35, request: consume a partition
action 35, partition: 1
action 35, most: 1
action 35, order of effects: 2
action 36, incident: a read during a commit
action 36, producer: gives up
action 36, topic: 1
action 36, codec: zstd
action 36, more messages: 1
action 36, key: foobar
action 36, bytes: 30
action 36, delay ms: 100
action 36, key #2: 21
action 36, delay ms #2: 1500
action 37, request: publish
action 37, client: kafka-3
action 37, topic: 1
action 37, partition: 1
action 37, codec: zstd
action 37, more messages: 1
action 37, key: 21
action 37, bytes: 30
action 37, key #2: 21
action 37, tombstone #2: yes
action 37, pause: PrimaryOnly
action 38, request: read dead letters
action 38, client: topics-2
action 38, topic: 1
action 38, partition: 1
action 39, request: work
action 39, client: topics-1
action 39, partition: 1
action 39, most: 3
action 39, wait ms: 3
action 39, order of effects: 4
action 39, pause: Milliseconds(4)
action 40, request: read
action 40, client: kafka-3
action 40, topic: 1
action 40, partition: 1
action 40, most: 1
action 40, offset: end
action 40, wait ms: 3
action 40, uncommitted: yes
action 40, order of effects: 1
action 40, pause: PrimaryOnly
action 41, incident: room
action 42, request: read
action 42, client: kafka-3
action 42, partition: 1
action 42, most: 3
action 42, offset: end
action 42, order of effects: 3
action 42, pause: Effects(1)
action 43, request: transact in Kafka
action 43, client: kafka-2
action 43, order of effects: 4
action 43, pause: WithoutForces
action 44, incident: an end on a full disk
action 44, codec: gzip
action 44, more messages: 2
action 44, key: abc
action 44, bytes: 200
action 44, key #2: 21
action 44, delay ms #2: 100
action 44, key #3: 21
action 44, bytes #3: 30
action 44, step #2: offset
action 44, topic #2: 1
action 44, step #3: offset
action 44, step #4: abort
action 44, step #5: offset
action 44, topic #4: 1
action 44, partition #4: 1
action 44, offset #2: near the end
action 44, topic #5: 1
action 44, partition #5: 1
action 44, codec #2: lz4
action 44, more messages #2: 1
action 44, key #4: 21
action 44, bytes #4: 200
action 44, key #5: 21
action 44, bytes #5: 30
action 44, sectors left: 10
action 44, publishes: 1
action 44, it commits: yes
action 44, the power fails: yes
action 44, at: ForceDir
action 44, after so many: 1
action 44, in a rare phase: yes
action 44, phase: Packing
action 44, disk0, length of ballast #2: 11273 back from the newest
action 44, disk0, dirty sectors of ballast: in runs
action 44, disk0, sector 0 of ballast: as the one before (3)
action 44, disk0, sector 2 of ballast: as the one before (2)
action 44, disk0, sector 3 of ballast: as the one before (3)
action 44, disk0, sector 6 of ballast: as the one before (2)
action 44, disk0, sector 7 of ballast: as the one before (3)
action 44, disk0, sector 8 of ballast: another
action 44, disk0, sector 10 of ballast: another
action 44, disk0, sector 12 of ballast: another
action 44, disk0, sector 13 of ballast: another
action 44, disk0, sector 14 of ballast: as the one before (3)
action 44, disk0, sector 15 of ballast: another
action 44, disk0, sector 17 of ballast: as the one before (3)
action 44, disk0, sector 18 of ballast: another
action 44, disk0, sector 19 of ballast: as the one before (2)
action 44, disk0, sector 20 of ballast: another
action 44, disk0, sector 21 of ballast: as the one before (2)
action 44, disk0, sector 22 of ballast: as the one before (3)
action 44, disk0, sector 23 of ballast: another
action 44, disk0, sector 24 of ballast: as the one before (2)
action 44, disk0, sector 25 of ballast: as the one before (3)
action 44, disk0, sector 26 of ballast: as the one before (2)
action 44, disk0, sector 27 of ballast: as the one before (3)
action 44, disk0, sector 28 of ballast: another
action 44, disk0, sector 29 of ballast: another
action 44, disk0, sector 31 of ballast: as the one before (3)
action 44, disk0, sector 33 of ballast: another
action 44, disk0, length of reserve: 1 back from the newest
action 44, disk0, length of reserve #2: 629 back from the newest
action 44, disk0, dirty sectors of reserve: each by itself
action 44, disk0, dirty sectors of topics/.commit/watermark: each by itself
action 44, disk0, sector 0 of topics/.commit/watermark: old
action 44, disk0, length of topics/__kafka_commits/log/00000000000000000033.index #2: 77 back from the newest
action 44, disk0, length of topics/__kafka_commits/log/00000000000000000035.index #2: 24 back from the newest
action 44, disk0, length of topics/__kafka_commits/log/00000000000000000037.log #2: 141 back from the newest
action 44, disk0, dirty sectors of topics/__kafka_commits/log/00000000000000000037.log: each by itself
action 44, disk0, sector 0 of topics/__kafka_commits/log/00000000000000000037.log: old
action 44, disk0, length of topics/orders/log/00000000000000000010.log: 1 back from the newest
action 44, disk0, length of topics/orders/queues/by%20key/log/00000000000000000000.log: 1 back from the newest
action 44, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 44, disk0, length of topics/orders/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 44, disk0, dirty sectors of topics/orders/queues/stream/log/00000000000000000000.log: each by itself
action 44, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 44, disk0, dirty sectors of topics/orders/watermark: each by itself
action 44, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 44, disk0, sector 0 of topics/orders%231/queues/stream/watermark: old
action 44, disk0, dirty sectors of topics/orders%231/watermark: each by itself
action 44, disk0, sector 0 of topics/orders%231/watermark: old
action 44, disk0, length of topics/race%3Afrance/log/00000000000000000003.index: 1 back from the newest
action 44, disk0, length of topics/race%3Afrance/log/00000000000000000007.log #2: 52 back from the newest
action 44, disk0, dirty sectors of topics/race%3Afrance/log/00000000000000000007.log: each by itself
action 44, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000000.log: 1 back from the newest
action 44, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 44, disk0, length of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 44, disk0, dirty sectors of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: each by itself
action 44, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
action 44, disk0, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 44, disk0, sector 0 of topics/race%3Afrance/watermark: old
action 44, disk0, length of topics/race%3Afrance%231/log/00000000000000000001.log #2: 71 back from the newest
action 44, disk0, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 44, disk1, the journal of 111 operations on names: the last 11 lost
action 44, disk1, length of reserve #2: 2160 back from the newest
action 44, disk1, dirty sectors of reserve: each by itself
action 44, disk1, length of topics/__kafka_commits/log/00000000000000000033.index #2: 50 back from the newest
action 44, disk1, length of topics/__kafka_commits/log/00000000000000000035.index: 1 back from the newest
action 44, disk1, length of topics/__kafka_commits/log/00000000000000000037.log: 1 back from the newest
action 44, disk1, dirty sectors of topics/__kafka_commits/log/00000000000000000037.log: each by itself
action 44, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 44, disk1, sector 0 of topics/__kafka_commits/watermark: old
action 44, disk1, length of topics/orders/log/00000000000000000010.log #2: 39 back from the newest
action 44, disk1, length of topics/orders/queues/by%20key/log/00000000000000000000.log: 1 back from the newest
action 44, disk1, dirty sectors of topics/orders/queues/by%20key/log/00000000000000000000.log: each by itself
action 44, disk1, length of topics/orders/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 44, disk1, length of topics/race%3Afrance/log/00000000000000000007.log #2: 13 back from the newest
action 44, disk1, length of topics/race%3Afrance/queues/jobs/log/00000000000000000000.log: 1 back from the newest
action 44, disk1, dirty sectors of topics/race%3Afrance/queues/jobs/log/00000000000000000000.log: each by itself
action 44, disk1, length of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 44, disk1, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 44, disk1, length of topics/race%3Afrance%231/log/00000000000000000001.log #2: 57 back from the newest
action 44, disk1, dirty sectors of topics/race%3Afrance%231/log/00000000000000000001.log: each by itself
action 44, disk1, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 44, disk1, sector 0 of topics/race%3Afrance%231/watermark: old
action 44, start 1, interrupted: Some(PowerLoss)
action 44, start 1, at a tender spot: yes
action 44, start 1, spot: (Force, .log)
action 44, start 1, after so many: 2
action 44, start 1, disk0, length of reserve #2: 2000 back from the newest
action 44, start 1, disk0, dirty sectors of reserve: the first ones new
action 44, start 1, disk0, new sectors of reserve: all but the last 4
action 44, start 1, disk0, length of topics/race%3Afrance%231/log/00000000000000000001.log: 1 back from the newest
action 44, start 1, disk0, dirty sectors of topics/race%3Afrance%231/log/00000000000000000001.log: each by itself
action 44, start 1, disk0, sector 0 of topics/race%3Afrance%231/log/00000000000000000001.log: old
action 45, request: publish
action 45, client: topics-2
action 45, partition: 1
action 45, key: 21
action 45, bytes: 30
action 45, order of effects: 1
