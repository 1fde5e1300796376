# plimsoll-sim tape 2
# P22 after step 4283
# the same things are alive, and the broker grows: [Usage { memory_bytes: 276275, files: 219, disk_bytes: 766028 }, Usage { memory_bytes: 284197, files: 236, disk_bytes: 774704 }, Usage { memory_bytes: 299000, files: 257, disk_bytes: 785438 }, Usage { memory_bytes: 298490, files: 256, disk_bytes: 784878 }, Usage { memory_bytes: 298490, files: 256, disk_bytes: 784842 }, Usage { memory_bytes: 298490, files: 256, disk_bytes: 784770 }]
plan, line: yes
plan, redis: yes
plan, kafka: yes
plan, partitions: yes
plan, compaction: yes
plan, retention: yes
plan, packing: yes
plan, queues: yes
plan, jobs: yes
plan, purge: yes
plan, limits: yes
plan, copies: yes
plan, store: yes
plan, takeover: yes
plan, repair: yes
plan, compression: yes
plan, kafka-txns: yes
plan, kip-848: yes
plan, kill: yes
plan, power-loss: yes
plan, full-disk: yes
plan, io-error: yes
plan, clock: yes
plan, broken-copy: yes
plan, lost-disk: yes
plan, directories: 3
plan, an object store: yes
plan, slow copies: yes
plan, favourite action: 12
plan, segment bytes: 2048
plan, journal bytes: 4096
plan, commit log bytes: 1500
plan, pad forces: 512
plan, ballast bytes: 8192
plan, index stride: 150
plan, thresholds divided by: 1
plan, disk full retry ms: 50
plan, copy timeout ms: 50
plan, replicated wait ms: 0
plan, compact by default: yes
plan, topics: 2
plan, topic 0, packs: yes
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 1000
plan, topic 0, compact max lag ms: 500
plan, topic 0, roll ms: 30
plan, topic 1, partitions: 2
plan, topic 1, retains: ByBytes
plan, topic 1, compacts: yes
plan, topic 1, luck with the store: 45
beginning, start 1, at one of the rarest effects: Some(Kill)
beginning, start 1, after so many: 2
action 1, request: work on jobs
action 1, client: redis-1
action 1, queue: ByKey
action 2, request: work on jobs
action 2, queue: ByKey
action 2, step: reserve
action 2, topic: 1
action 2, partition: 1
action 2, order of effects: 3
action 2, pause: PrimaryOnly
action 3, request: work on jobs
action 3, client: topics-2
action 3, pause: PrimaryOnly
action 4, incident: a producer goes on
action 4, steps: 12
action 4, takes any id: yes
action 4, id: kafka-2
action 4, timeout ms: 50
action 4, topic: 1
action 4, messages: 2
action 4, key: 21
action 4, key #2: foobar
action 4, tombstone #2: yes
action 4, topic #2: 1
action 4, partition #2: 1
action 4, messages #2: 2
action 4, codec #2: zstd
action 4, more messages: 2
action 4, key #3: 21
action 4, bytes #2: 30
action 4, key #4: abc
action 4, tombstone #4: yes
action 4, key #5: rare
action 4, tombstone #5: yes
action 4, delay ms #3: 5
action 4, codec #3: zstd
action 4, more messages #2: 1
action 4, key #7: abc
action 4, bytes #4: 30
action 4, key #8: abc
action 4, step #4: offset
action 4, topic #4: 1
action 4, offset: near the end
action 4, step #5: commit
action 4, step #6: offset
action 4, topic #5: 1
action 4, offset #2: middle
action 4, step #7: abort
action 4, key #9: foobar
action 4, bytes #6: 30
action 4, step #9: commit
action 4, topic #7: 1
action 4, codec #5: lz4
action 4, bytes #7: 30
action 4, messages #6: 4
action 4, codec #6: lz4
action 4, more messages #4: 5
action 4, bytes #8: 200
action 4, delay ms #8: 5
action 4, bytes #9: 30
action 4, key #13: 21
action 4, bytes #10: 30
action 4, key #14: abc
action 4, bytes #11: 30
action 4, key #15: 21
action 4, bytes #12: 30
action 4, key #16: abc
action 4, key #17: abc
action 4, tombstone #13: yes
action 4, key #18: abc
action 4, key #19: abc
action 4, tombstone #15: yes
action 5, request: work on jobs
action 5, client: redis-1
action 5, step: reserve
action 5, topic: 1
action 5, partition: 1
action 6, request: work on jobs
action 6, client: redis-1
action 6, topic: 1
action 6, partition: 1
action 7, request: consume with an epoch
action 7, client: kafka-3
action 7, step: consume
action 7, also packed topics: yes
action 7, assignor: Some(uniform)
action 7, order of effects: 2
action 7, pause: PrimaryOnly
action 8, request: work on jobs
action 8, client: topics-1
action 8, order of effects: 3
action 8, pause: PrimaryOnly
action 9, request: work on jobs
action 9, client: redis-1
action 9, most: 3
action 9, order of effects: 3
action 9, pause: PrimaryOnly
action 10, incident: a group runs ahead
action 10, log: 1
action 11, request: transact in Kafka
action 11, client: kafka-2
action 11, pause: PrimaryOnly
action 12, request: work on jobs
action 12, client: redis-2
action 12, queue: ByKey
action 12, step: claim
action 13, request: work on jobs
action 13, client: topics-2
action 13, step: fail
action 13, topic: 1
action 13, order of effects: 3
action 13, pause: PrimaryOnly
action 14, request: work on jobs
action 14, queue: ByKey
action 14, step: retry
action 14, order of effects: 3
action 14, pause: PrimaryOnly
action 15, incident: takeover after a deletion
action 15, log: 2
action 15, codec: lz4
action 15, write in progress to topics/race%3Afrance%231/log/00000000000000000022.log at 512: 20 bytes done
action 16, request: work on jobs
action 16, step: cancel
action 16, topic: 1
action 16, from the end: 5
action 17, request: work
action 17, client: topics-1
action 17, topic: 1
action 17, partition: 1
action 17, order of effects: 2
action 17, pause: PrimaryOnly
action 18, incident: a late end
action 18, step: commit
action 18, timeout ms #2: 3000
action 18, step #2: offset
action 18, topic: 1
action 18, partition: 1
action 18, step #3: commit
action 18, messages: 4
action 18, delay ms: 100
action 18, key #2: 21
action 18, tombstone: yes
action 18, key #3: abc
action 18, bytes #2: 30
action 18, delay ms #3: 100
action 18, it aborts: yes
action 19, incident: set the clock
action 19, by ms: 600000
action 20, request: publish
action 20, topic: 1
action 20, partition: 1
action 20, messages: 2
action 20, key: abc
action 20, tombstone: yes
action 20, key #2: 21
action 20, replicated: yes
action 20, order of effects: 1
action 20, pause: PrimaryOnly
action 21, request: work on jobs
action 21, client: topics-1
action 21, step: fail
action 21, topic: 1
action 21, most: 1
action 21, order of effects: 3
action 21, pause: WithoutForces
action 22, request: work on jobs
action 22, client: topics-2
action 22, step: reserve
action 22, most: 1
action 22, order of effects: 1
action 22, pause: PrimaryOnly
action 23, incident: io error
action 23, at a tender spot: yes
action 23, after so many: 1
action 24, request: work on jobs
action 24, client: line-2
action 24, step: cancel
action 24, from the end: 4
action 24, order of effects: 4
action 24, pause: PrimaryOnly
action 25, request: work on jobs
action 25, client: topics-2
action 25, queue: ByKey
action 25, most: 3
action 25, order of effects: 3
action 25, pause: PrimaryOnly
action 26, request: work on jobs
action 26, queue: ByKey
action 26, step: cancel
action 26, from the end: 3
action 26, order of effects: 3
action 26, pause: PrimaryOnly
action 27, request: consume with an epoch
action 27, step: bare heartbeat
action 27, one topic: yes
action 27, assignor: Some(uniform)
action 27, static: yes
action 27, order of effects: 1
action 27, pause: PrimaryOnly
action 28, incident: a late end
action 28, step: commit
action 28, start 1, write in progress to topics/race%3Afrance%231/watermark at 0: 48 bytes done
action 28, start 1, write in progress to topics/race%3Afrance%231/queues/by%20key/log/00000000000000000000.log at 3072: 49 bytes done
action 29, request: work on jobs
action 29, client: topics-2
action 29, queue: ByKey
action 29, step: fail
action 29, most: 3
action 29, order of effects: 2
action 29, pause: PrimaryOnly
action 30, request: work on jobs
action 30, client: topics-1
action 30, queue: ByKey
action 30, topic: 1
action 30, partition: 1
action 30, lease ms: 20
action 30, pause: PrimaryOnly
action 31, request: transact in Kafka
action 31, order of effects: 4
action 31, pause: PrimaryOnly
action 32, request: publish
action 32, topic: 1
action 32, messages: 4
action 32, bytes: 30
action 32, delay ms: 100
action 32, key #2: 21
action 32, tombstone: yes
action 32, key #3: 21
action 32, tombstone #2: yes
action 32, bytes #2: 30
action 32, order of effects: 3
action 32, pause: PrimaryOnly
action 33, request: work on jobs
action 33, client: topics-1
action 33, queue: ByKey
action 33, step: configure
action 33, order of effects: 2
action 33, pause: PrimaryOnly
action 34, request: work on jobs
action 34, queue: ByKey
action 34, most: 1
action 34, lease ms: 20
action 34, order of effects: 1
action 34, pause: PrimaryOnly
action 35, request: work on jobs
action 35, wait ms: 3
action 35, order of effects: 4
action 35, pause: PrimaryOnly
action 36, request: work on jobs
action 36, client: redis-1
action 36, order of effects: 3
action 36, pause: PrimaryOnly
action 37, request: work on jobs
action 37, queue: ByKey
action 37, step: fail
action 37, order of effects: 3
action 37, pause: PrimaryOnly
action 38, incident: copy ahead
action 38, luck with the store: 9
action 39, request: work on jobs
action 39, client: topics-2
action 39, queue: ByKey
action 39, order of effects: 3
action 39, pause: PrimaryOnly
action 40, request: work on jobs
action 40, client: line-2
action 40, step: retry
action 40, topic: 1
action 40, partition: 1
action 40, order of effects: 1
action 40, pause: PrimaryOnly
action 41, incident: copy ahead
action 42, request: work on jobs
action 42, client: topics-2
action 42, queue: ByKey
action 42, step: reserve
action 42, topic: 1
action 42, partition: 1
action 42, most: 3
action 42, order of effects: 4
action 42, pause: PrimaryOnly
action 43, request: work on jobs
action 43, client: topics-1
action 43, queue: ByKey
action 43, replicated: yes
action 43, order of effects: 4
action 43, pause: PrimaryOnly
action 44, request: work on jobs
action 44, client: redis-1
action 44, order of effects: 2
action 44, pause: PrimaryOnly
action 45, request: consume with an epoch
action 45, client: kafka-3
action 45, order of effects: 4
action 45, pause: PrimaryOnly
action 46, request: consume with an epoch
action 46, step: keeps its partitions
action 46, order of effects: 1
action 46, pause: PrimaryOnly
action 47, request: work on jobs
action 47, client: redis-1
action 47, queue: ByKey
action 47, topic: 1
action 47, partition: 1
action 47, most: 1
action 47, lease ms: 20
action 47, pause: PrimaryOnly
action 48, request: work on jobs
action 48, client: topics-1
action 48, most: 1
action 48, pause: PrimaryOnly
action 49, request: work on jobs
action 49, pause: PrimaryOnly
action 50, request: work on jobs
action 50, queue: ByKey
action 50, step: fail
action 50, topic: 1
action 50, pause: PrimaryOnly
action 51, request: work on jobs
action 51, queue: ByKey
action 51, step: fail
action 51, pause: PrimaryOnly
action 52, request: work on jobs
action 52, client: topics-1
action 52, step: fail
action 52, pause: Effects(5)
action 53, request: work on jobs
action 53, client: topics-2
action 53, topic: 1
action 53, partition: 1
action 53, most: 3
action 53, wait ms: 3
action 53, order of effects: 4
action 53, pause: PrimaryOnly
action 54, request: work on jobs
action 54, client: topics-1
action 54, step: cancel
action 54, from the end: 5
action 54, pause: PrimaryOnly
action 55, incident: members go on
action 55, turn 0, step: consume
action 55, turn 0, requires stable offsets: yes
action 55, turn 1, step: consume
action 55, turn 1, assignor: Some(uniform)
action 55, turn 1, rebalance ms: 400
action 55, turn 2, step: leave
action 55, turn 2, assignor: Some(uniform)
action 55, turn 4, step: wrong epoch
action 56, request: work on jobs
action 56, client: topics-1
action 56, replicated: yes
action 56, pause: PrimaryOnly
action 57, request: consume with an epoch
action 57, step: rejoin
action 57, also packed topics: yes
action 57, by pattern: yes
action 57, assignor: Some(range)
action 57, order of effects: 4
action 57, pause: PrimaryOnly
action 58, request: work on jobs
action 58, client: redis-1
action 58, topic: 1
action 58, partition: 1
action 58, most: 3
action 58, pause: PrimaryOnly
action 59, request: work on jobs
action 59, client: topics-2
action 59, order of effects: 4
action 59, pause: PrimaryOnly
action 60, request: work on jobs
action 60, client: redis-1
action 60, order of effects: 1
action 60, pause: PrimaryOnly
action 61, request: consume with an epoch
action 61, client: kafka-2
action 61, step: consume
action 61, order of effects: 2
action 61, pause: PrimaryOnly
action 62, request: work on jobs
action 62, queue: ByKey
action 62, step: cancel
action 62, topic: 1
action 62, partition: 1
action 62, from the end: 3
action 62, order of effects: 4
action 62, pause: PrimaryOnly
action 63, request: follow the leader
action 63, pause: PrimaryOnly
action 64, request: work on jobs
action 64, client: topics-2
action 64, queue: ByKey
action 64, order of effects: 3
action 64, pause: PrimaryOnly
action 65, request: work
action 65, client: line-2
action 65, wait ms: 3
action 65, order of effects: 1
action 65, pause: PrimaryOnly
action 66, request: work on jobs
action 66, queue: ByKey
action 66, step: cancel
action 66, order of effects: 3
action 66, pause: OneIsLate
action 67, request: publish
action 67, client: redis-1
action 67, topic: 1
action 67, bytes: 30
action 67, order of effects: 4
action 67, pause: PrimaryOnly
action 68, request: transact in Kafka
action 68, order of effects: 4
action 68, pause: PrimaryOnly
action 69, request: work on jobs
action 69, queue: ByKey
action 69, order of effects: 4
action 69, pause: PrimaryOnly
action 70, request: consume with an epoch
action 71, incident: a job stays behind
action 71, interrupted: Some(PowerLoss)
action 71, at: Force
action 71, write in progress to topics/orders/watermark at 0: 48 bytes done
action 71, disk0, 66 unforced operations on names: all lost
action 71, disk0, length of reserve: 1 back from the newest
action 71, disk0, length of topics/__kafka_commits/log/00000000000000000027.index #2: 61 back from the newest
action 71, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 71, disk0, sector 0 of topics/__kafka_commits/watermark: old
action 71, disk0, length of topics/orders/log/00000000000000000020.index #2: 105 back from the newest
action 71, disk0, length of topics/orders/log/00000000000000000023.index #2: 47 back from the newest
action 71, disk0, length of topics/orders/log/00000000000000000026.index #2: 103 back from the newest
action 71, disk0, length of topics/orders/log/00000000000000000029.index #2: 54 back from the newest
action 71, disk0, dirty sectors of topics/orders/log/00000000000000000029.index: each by itself
action 71, disk0, sector 0 of topics/orders/log/00000000000000000029.index: stale (3)
action 71, disk0, length of topics/orders/log/00000000000000000032.index #2: 33 back from the newest
action 71, disk0, dirty sectors of topics/orders/log/00000000000000000032.index: each by itself
action 71, disk0, sector 0 of topics/orders/log/00000000000000000032.index: old
action 71, disk0, length of topics/orders/log/00000000000000000035.index: 1 back from the newest
action 71, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 71, disk0, sector 0 of topics/orders/queues/by%20key/watermark: stale (2)
action 71, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000000.log: 1 back from the newest
action 71, disk0, dirty sectors of topics/race%3Afrance/queues/by%20key/log/00000000000000000000.log: each by itself
action 71, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 71, disk0, sector 0 of topics/race%3Afrance/queues/jobs/watermark: stale (2)
action 71, disk0, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 71, disk0, sector 0 of topics/race%3Afrance/watermark: stale (3)
action 71, disk1, 119 unforced operations on names: all lost
action 71, disk1, length of reserve #2: 200317 back from the newest
action 71, disk1, dirty sectors of reserve: each by itself
action 71, disk1, sector 0 of reserve: stale (2)
action 71, disk1, sector 1 of reserve: garbage
action 71, disk1, garbage in sector 1 of reserve: pattern 65461
action 71, disk1, sector 2 of reserve: garbage
action 71, disk1, garbage in sector 2 of reserve: pattern 59461
action 71, disk1, sector 3 of reserve: garbage
action 71, disk1, garbage in sector 3 of reserve: pattern 22238
action 71, disk1, sector 4 of reserve: stale
action 71, disk1, sector 5 of reserve: stale (2)
action 71, disk1, sector 6 of reserve: stale (2)
action 71, disk1, sector 7 of reserve: stale
action 71, disk1, sector 8 of reserve: stale
action 71, disk1, sector 9 of reserve: stale (3)
action 71, disk1, sector 10 of reserve: stale (3)
action 71, disk1, sector 12 of reserve: stale (3)
action 71, disk1, sector 13 of reserve: garbage
action 71, disk1, garbage in sector 13 of reserve: pattern 61578
action 71, disk1, sector 15 of reserve: garbage
action 71, disk1, garbage in sector 15 of reserve: pattern 9288
action 71, disk1, sector 16 of reserve: stale
action 71, disk1, sector 17 of reserve: stale
action 71, disk1, sector 18 of reserve: stale (4)
action 71, disk1, sector 19 of reserve: stale (4)
action 71, disk1, sector 20 of reserve: stale (2)
action 71, disk1, sector 21 of reserve: stale (4)
action 71, disk1, sector 23 of reserve: stale
action 71, disk1, sector 24 of reserve: garbage
action 71, disk1, garbage in sector 24 of reserve: pattern 11364
action 71, disk1, sector 25 of reserve: stale
action 71, disk1, sector 27 of reserve: stale (2)
action 71, disk1, sector 28 of reserve: stale (2)
action 71, disk1, sector 30 of reserve: stale (2)
action 71, disk1, sector 31 of reserve: stale (2)
action 71, disk1, sector 32 of reserve: stale (4)
action 71, disk1, sector 33 of reserve: stale (3)
action 71, disk1, sector 34 of reserve: stale (4)
action 71, disk1, sector 35 of reserve: stale
action 71, disk1, sector 36 of reserve: stale (4)
action 71, disk1, sector 37 of reserve: stale (4)
action 71, disk1, sector 38 of reserve: garbage
action 71, disk1, garbage in sector 38 of reserve: pattern 53003
action 71, disk1, sector 40 of reserve: stale (2)
action 71, disk1, sector 41 of reserve: stale (4)
action 71, disk1, sector 42 of reserve: stale
action 71, disk1, sector 43 of reserve: stale (2)
action 71, disk1, sector 44 of reserve: stale
action 71, disk1, sector 45 of reserve: stale (3)
action 71, disk1, sector 46 of reserve: stale (2)
action 71, disk1, sector 49 of reserve: stale (2)
action 71, disk1, sector 50 of reserve: stale
action 71, disk1, sector 51 of reserve: stale (3)
action 71, disk1, sector 53 of reserve: stale (4)
action 71, disk1, sector 57 of reserve: stale
action 71, disk1, sector 58 of reserve: stale (2)
action 71, disk1, sector 59 of reserve: stale (4)
action 71, disk1, sector 60 of reserve: garbage
action 71, disk1, garbage in sector 60 of reserve: pattern 50427
action 71, disk1, sector 61 of reserve: stale (4)
action 71, disk1, sector 62 of reserve: stale (2)
action 71, disk1, sector 64 of reserve: stale (4)
action 71, disk1, sector 65 of reserve: stale (3)
action 71, disk1, sector 66 of reserve: stale (3)
action 71, disk1, sector 67 of reserve: stale
action 71, disk1, sector 68 of reserve: garbage
action 71, disk1, garbage in sector 68 of reserve: pattern 49134
action 71, disk1, sector 69 of reserve: stale
action 71, disk1, sector 72 of reserve: stale (3)
action 71, disk1, sector 73 of reserve: stale (3)
action 71, disk1, sector 74 of reserve: stale
action 71, disk1, sector 75 of reserve: stale
action 71, disk1, sector 76 of reserve: stale
action 71, disk1, sector 77 of reserve: stale (4)
action 71, disk1, sector 78 of reserve: garbage
action 71, disk1, garbage in sector 78 of reserve: pattern 33768
action 71, disk1, sector 79 of reserve: stale (4)
action 71, disk1, sector 80 of reserve: stale (3)
action 71, disk1, sector 81 of reserve: garbage
action 71, disk1, garbage in sector 81 of reserve: pattern 22703
action 71, disk1, sector 82 of reserve: stale (4)
action 71, disk1, sector 83 of reserve: stale (2)
action 71, disk1, sector 85 of reserve: stale (4)
action 71, disk1, sector 87 of reserve: stale (3)
action 71, disk1, sector 88 of reserve: stale
action 71, disk1, sector 89 of reserve: garbage
action 71, disk1, garbage in sector 89 of reserve: pattern 39226
action 71, disk1, sector 90 of reserve: garbage
action 71, disk1, garbage in sector 90 of reserve: pattern 52845
action 71, disk1, sector 91 of reserve: garbage
action 71, disk1, garbage in sector 91 of reserve: pattern 30421
action 71, disk1, sector 92 of reserve: stale (2)
action 71, disk1, sector 93 of reserve: stale
action 71, disk1, sector 94 of reserve: stale (4)
action 71, disk1, sector 95 of reserve: garbage
action 71, disk1, garbage in sector 95 of reserve: pattern 46658
action 71, disk1, sector 96 of reserve: stale
action 71, disk1, sector 98 of reserve: garbage
action 71, disk1, garbage in sector 98 of reserve: pattern 11493
action 71, disk1, sector 99 of reserve: stale (3)
action 71, disk1, sector 101 of reserve: stale (4)
action 71, disk1, sector 102 of reserve: stale (3)
action 71, disk1, sector 103 of reserve: stale (2)
action 71, disk1, sector 104 of reserve: stale (4)
action 71, disk1, sector 106 of reserve: stale (4)
action 71, disk1, sector 107 of reserve: garbage
action 71, disk1, garbage in sector 107 of reserve: pattern 7649
action 71, disk1, sector 109 of reserve: stale (4)
action 71, disk1, sector 110 of reserve: stale (4)
action 71, disk1, sector 111 of reserve: garbage
action 71, disk1, garbage in sector 111 of reserve: pattern 648
action 71, disk1, sector 113 of reserve: garbage
action 71, disk1, garbage in sector 113 of reserve: pattern 49317
action 71, disk1, sector 114 of reserve: stale
action 71, disk1, sector 115 of reserve: stale (2)
action 71, disk1, sector 116 of reserve: stale (2)
action 71, disk1, sector 118 of reserve: garbage
action 71, disk1, garbage in sector 118 of reserve: pattern 14452
action 71, disk1, sector 120 of reserve: garbage
action 71, disk1, garbage in sector 120 of reserve: pattern 63916
action 71, disk1, sector 121 of reserve: stale (3)
action 71, disk1, sector 122 of reserve: stale (3)
action 71, disk1, sector 123 of reserve: stale
action 71, disk1, sector 124 of reserve: stale (4)
action 71, disk1, sector 126 of reserve: stale
action 71, disk1, sector 127 of reserve: stale (2)
action 71, disk1, sector 129 of reserve: stale
action 71, disk1, sector 131 of reserve: garbage
action 71, disk1, garbage in sector 131 of reserve: pattern 7988
action 71, disk1, sector 132 of reserve: stale
action 71, disk1, sector 133 of reserve: stale (4)
action 71, disk1, sector 134 of reserve: garbage
action 71, disk1, garbage in sector 134 of reserve: pattern 52880
action 71, disk1, sector 135 of reserve: stale (3)
action 71, disk1, sector 136 of reserve: stale (4)
action 71, disk1, length of topics/__kafka_commits/log/00000000000000000027.index #2: 33 back from the newest
action 71, disk1, dirty sectors of topics/__kafka_commits/log/00000000000000000027.index: each by itself
action 71, disk1, sector 0 of topics/__kafka_commits/log/00000000000000000027.index: stale (3)
action 71, disk1, length of topics/orders/log/00000000000000000020.index #2: 67 back from the newest
action 71, disk1, dirty sectors of topics/orders/log/00000000000000000020.index: each by itself
action 71, disk1, length of topics/orders/log/00000000000000000023.index #2: 83 back from the newest
action 71, disk1, length of topics/orders/log/00000000000000000026.index #2: 21 back from the newest
action 71, disk1, length of topics/orders/log/00000000000000000029.index #2: 86 back from the newest
action 71, disk1, dirty sectors of topics/orders/log/00000000000000000029.index: each by itself
action 71, disk1, sector 0 of topics/orders/log/00000000000000000029.index: old
action 71, disk1, length of topics/orders/log/00000000000000000032.index: 1 back from the newest
action 71, disk1, length of topics/orders/log/00000000000000000035.index: 1 back from the newest
action 71, disk1, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 71, disk1, sector 0 of topics/orders/queues/by%20key/watermark: unforced version 2
action 71, disk1, dirty sectors of topics/orders/watermark: each by itself
action 71, disk1, sector 0 of topics/orders/watermark: old
action 71, disk1, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000000.log: 1 back from the newest
action 71, disk2, length of ballast #2: 262556 back from the newest
action 71, disk2, dirty sectors of ballast: the first ones new
action 71, disk2, new sectors of ballast: all but the last 5
action 71, disk2, length of reserve: 1 back from the newest
action 71, disk2, dirty sectors of topics/.commit/watermark: each by itself
action 71, disk2, sector 0 of topics/.commit/watermark: unforced version 0
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000000.index #2: 29 back from the newest
action 71, disk2, dirty sectors of topics/__kafka_commits/log/00000000000000000000.index: each by itself
action 71, disk2, sector 0 of topics/__kafka_commits/log/00000000000000000000.index: stale
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000003.index: 1 back from the newest
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000007.index #2: 72 back from the newest
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000011.index #2: 35 back from the newest
action 71, disk2, dirty sectors of topics/__kafka_commits/log/00000000000000000011.index: each by itself
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000013.index #2: 121 back from the newest
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000018.index: 1 back from the newest
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000021.index #2: 41 back from the newest
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000023.index #2: 124 back from the newest
action 71, disk2, length of topics/__kafka_commits/log/00000000000000000027.index: 1 back from the newest
action 71, disk2, dirty sectors of topics/default/watermark: each by itself
action 71, disk2, sector 0 of topics/default/watermark: stale (2)
action 71, disk2, length of topics/orders/log/00000000000000000000.index #2: 57 back from the newest
action 71, disk2, length of topics/orders/log/00000000000000000003.index: 1 back from the newest
action 71, disk2, length of topics/orders/log/00000000000000000005.index #2: 89 back from the newest
action 71, disk2, length of topics/orders/log/00000000000000000020.index: 1 back from the newest
action 71, disk2, length of topics/orders/log/00000000000000000023.index: 1 back from the newest
action 71, disk2, length of topics/orders/log/00000000000000000026.index #2: 18 back from the newest
action 71, disk2, dirty sectors of topics/orders/log/00000000000000000026.index: each by itself
action 71, disk2, sector 0 of topics/orders/log/00000000000000000026.index: stale (4)
action 71, disk2, length of topics/orders/log/00000000000000000029.index #2: 61 back from the newest
action 71, disk2, dirty sectors of topics/orders/log/00000000000000000029.index: each by itself
action 71, disk2, sector 0 of topics/orders/log/00000000000000000029.index: old
action 71, disk2, length of topics/orders/log/00000000000000000032.index: 1 back from the newest
action 71, disk2, length of topics/orders/log/00000000000000000035.index: 1 back from the newest
action 71, disk2, length of topics/orders/log/00000000000000000038.index: 1 back from the newest
action 71, disk2, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 71, disk2, sector 0 of topics/orders/queues/jobs/watermark: stale (2)
action 71, disk2, length of topics/race%3Afrance/log/00000000000000000003.index #2: 24 back from the newest
action 71, disk2, dirty sectors of topics/race%3Afrance/log/00000000000000000003.index: each by itself
action 71, disk2, sector 0 of topics/race%3Afrance/log/00000000000000000003.index: garbage
action 71, disk2, garbage in sector 0 of topics/race%3Afrance/log/00000000000000000003.index: pattern 12609
action 71, disk2, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000000.log: 2 back from the newest
action 71, disk2, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000000.log #2: 6 back from the newest
action 71, disk2, dirty sectors of topics/race%3Afrance/queues/by%20key/log/00000000000000000000.log: each by itself
action 71, disk2, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 71, disk2, length of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 71, disk2, dirty sectors of topics/race%3Afrance/watermark: each by itself
action 71, disk2, sector 0 of topics/race%3Afrance/watermark: stale
action 71, disk2, dirty sectors of topics/race%3Afrance%231/queues/stream/watermark: each by itself
action 71, disk2, sector 0 of topics/race%3Afrance%231/queues/stream/watermark: garbage
action 71, disk2, garbage in sector 0 of topics/race%3Afrance%231/queues/stream/watermark: pattern 28888
action 72, request: publish
action 72, topic: 1
action 72, partition: 1
action 72, key: abc
action 72, delay ms: 100
action 72, order of effects: 3
action 72, pause: PrimaryOnly
action 73, incident: full disk
action 73, sectors left: 10
action 74, request: transact in Kafka
action 74, client: kafka-3
action 74, timeout ms: 3000
action 74, pause: PrimaryOnly
action 75, incident: room
action 76, request: work on jobs
action 76, client: line-2
action 76, step: reserve
action 76, topic: 1
action 76, most: 3
action 76, wait ms: 3
action 76, order of effects: 3
action 76, pause: PrimaryOnly
action 77, request: work on jobs
action 77, client: topics-2
action 77, most: 3
action 77, order of effects: 2
action 77, pause: PrimaryOnly
action 78, request: work on jobs
action 78, client: redis-2
action 78, queue: ByKey
action 78, pause: PrimaryOnly
action 79, request: work on jobs
action 79, client: topics-2
action 79, queue: ByKey
action 79, most: 3
action 79, wait ms: 3
action 79, pause: PrimaryOnly
action 80, incident: members go on
action 80, turn 0, step: consume
action 80, turn 1, step: keeps its partitions
action 80, turn 2, step: consume
action 80, turn 3, step: old epoch
action 80, turn 4, step: consume
action 81, request: work on jobs
action 81, client: redis-1
action 81, queue: ByKey
action 81, topic: 1
action 81, most: 3
action 81, order of effects: 1
action 81, pause: PrimaryOnly
action 82, request: read
action 82, client: topics-2
action 82, topic: 1
action 82, partition: 1
action 82, most: 1
action 82, offset: end
action 82, wait ms: 3
action 82, order of effects: 3
action 82, pause: PrimaryOnly
action 83, request: work on jobs
action 83, queue: ByKey
action 83, most: 3
action 83, wait ms: 3
action 83, order of effects: 4
action 83, pause: PrimaryOnly
action 84, request: consume with an epoch
action 84, client: kafka-2
action 84, step: consume
action 84, order of effects: 1
action 84, pause: PrimaryOnly
action 85, request: work on jobs
action 85, client: topics-1
action 85, step: fail
action 85, topic: 1
action 85, most: 3
action 85, wait ms: 3
action 85, order of effects: 1
action 85, pause: PrimaryOnly
action 86, request: follow the leader
action 86, client: kafka-2
action 86, order of effects: 4
action 86, pause: PrimaryOnly
action 87, request: work on jobs
action 87, client: line-2
action 87, queue: ByKey
action 87, most: 1
action 87, order of effects: 1
action 87, pause: PrimaryOnly
action 88, request: work on jobs
action 88, client: line-2
action 88, step: fail
action 88, order of effects: 4
action 88, pause: PrimaryOnly
action 89, request: publish
action 89, client: kafka-2
action 89, topic: 1
action 89, partition: 1
action 89, messages: 2
action 89, codec: snappy
action 89, key: 21
action 89, delay ms: 5
action 89, key #2: rare
action 89, bytes #2: 30
action 89, replicated: yes
action 89, pause: PrimaryOnly
action 90, request: consume with an epoch
action 90, client: kafka-2
action 90, step: keeps its partitions
action 91, request: work on jobs
action 91, client: topics-1
action 91, queue: ByKey
action 91, most: 3
action 91, order of effects: 1
action 91, pause: PrimaryOnly
action 92, request: work on jobs
action 92, client: topics-1
action 92, queue: ByKey
action 92, topic: 1
action 92, order of effects: 2
action 92, pause: PrimaryOnly
action 93, request: consume with an epoch
action 93, step: bare heartbeat
action 93, pause: PrimaryOnly
action 94, request: work on jobs
action 94, client: topics-1
action 94, queue: ByKey
action 94, replicated: yes
action 95, request: work on jobs
action 95, client: redis-1
action 95, queue: ByKey
action 95, order of effects: 4
action 95, pause: PrimaryOnly
action 96, request: transact in Kafka
action 96, topic: 1
action 96, partition: 1
action 96, messages: 2
action 96, key: abc
action 96, key #2: 21
action 96, order of effects: 4
action 96, pause: Effects(5)
action 97, request: work on jobs
action 97, client: topics-2
action 97, most: 3
action 97, pause: PrimaryOnly
action 98, request: transact in Kafka
action 98, client: kafka-3
action 99, request: work
action 99, client: redis-2
action 99, step: take
action 99, topic: 1
action 99, most: 1
action 99, order of effects: 1
action 99, pause: PrimaryOnly
action 100, request: work on jobs
action 100, topic: 1
action 100, partition: 1
action 100, order of effects: 2
action 100, pause: PrimaryOnly
action 101, request: work on jobs
action 101, client: redis-1
action 101, queue: ByKey
action 101, order of effects: 4
action 101, pause: PrimaryOnly
action 102, incident: members go on
action 102, turn 0, step: consume
action 102, turn 1, step: consume
action 102, turn 1, most: 1
action 102, turn 2, step: restart
action 102, turn 2, by pattern: yes
action 102, turn 2, assignor: Some(uniform)
action 102, turn 3, step: old epoch
action 102, turn 3, most: 3
action 102, turn 4, step: old epoch
action 102, turn 5, step: consume
action 103, request: transact in Kafka
action 103, client: kafka-2
action 103, topic: 1
action 103, messages: 4
action 103, codec: lz4
action 103, key: foobar
action 103, tombstone: yes
action 103, key #2: rare
action 103, bytes: 30
action 103, key #3: abc
action 103, bytes #2: 30
action 103, order of effects: 1
action 104, incident: a producer goes on
action 104, steps: 12
action 104, codec: lz4
action 104, key: abc
action 104, bytes: 30
action 104, step #2: abort
action 104, messages #2: 4
action 104, codec #2: gzip
action 104, key #2: rare
action 104, bytes #2: 30
action 104, delay ms #2: 5
action 104, key #3: abc
action 104, bytes #3: 30
action 104, key #4: 21
action 104, tombstone #4: yes
action 104, key #5: abc
action 104, bytes #4: 30
action 104, step #4: commit
action 104, codec #3: lz4
action 104, key #6: 21
action 104, bytes #5: 200
action 104, messages #4: 4
action 104, codec #4: gzip
action 104, more messages #4: 5
action 104, key #7: abc
action 104, bytes #6: 200
action 104, key #9: rare
action 104, key #10: abc
action 104, bytes #9: 200
action 104, key #11: 21
action 104, tombstone #10: yes
action 104, key #12: abc
action 104, tombstone #11: yes
action 104, key #13: abc
action 104, bytes #10: 200
action 104, key #14: abc
action 104, bytes #11: 30
action 104, key #15: abc
action 104, bytes #12: 30
action 104, producer #11: gives up
action 104, timeout ms: 3000
action 104, step #7: offset
action 104, topic #5: 1
action 104, offset: near the end
action 104, topic #6: 1
action 104, messages #5: 4
action 104, codec #5: lz4
action 104, key #16: 21
action 104, bytes #13: 30
action 104, bytes #14: 200
action 104, key #19: abc
action 104, delay ms #16: 1500
action 104, codec #6: lz4
action 104, key #20: 21
action 104, bytes #17: 30
action 104, step #10: commit
action 105, request: work on jobs
action 105, client: topics-2
action 105, step: reserve
action 105, topic: 1
action 105, partition: 1
action 105, most: 1
action 105, wait ms: 3
action 105, pause: PrimaryOnly
action 106, incident: takeover
action 106, the old broker lives: yes
action 106, effects of the new one: 100
action 106, effects of the new one #2: 100
action 106, effects of the new one #3: 30
action 107, request: publish
action 107, client: topics-1
action 107, key: abc
action 107, tombstone: yes
action 107, order of effects: 1
action 107, pause: PrimaryOnly
action 108, request: work on jobs
action 108, client: topics-2
action 108, queue: ByKey
action 108, step: retry
action 108, order of effects: 4
action 108, pause: Effects(5)
action 109, request: transact in Kafka
action 109, producer: gives up
action 109, order of effects: 2
action 109, pause: PrimaryOnly
action 110, request: work on jobs
action 110, client: redis-2
action 110, step: claim
action 110, most: 3
action 110, order of effects: 1
action 110, pause: PrimaryOnly
action 111, request: work on jobs
action 111, client: topics-1
action 111, topic: 1
action 111, partition: 1
action 111, most: 3
action 111, wait ms: 3
action 111, pause: PrimaryOnly
action 112, request: transact in Kafka
action 113, request: consume with an epoch
action 113, client: kafka-3
action 113, step: bare heartbeat
action 113, order of effects: 3
action 113, pause: PrimaryOnly
action 114, request: work on jobs
action 114, client: line-2
action 114, queue: ByKey
action 114, topic: 1
action 114, order of effects: 2
action 114, pause: PrimaryOnly
action 115, request: work
action 115, step: fail
action 115, topic: 1
action 115, pause: WithoutForces
action 116, incident: mend copies
action 117, incident: takeover
action 118, request: work on jobs
action 118, client: topics-2
action 118, most: 1
action 118, wait ms: 3
action 118, order of effects: 4
action 118, pause: Effects(0)
action 119, request: work on jobs
action 119, queue: ByKey
action 119, step: fail
action 119, topic: 1
action 119, partition: 1
action 119, most: 3
action 119, wait ms: 3
action 119, order of effects: 3
action 119, pause: PrimaryOnly
action 120, incident: takeover
action 121, incident: takeover behind a reader
action 121, messages: 1
action 121, messages #2: 1
action 122, request: work on jobs
action 122, client: topics-2
action 122, step: reserve
action 122, order of effects: 2
action 122, pause: PrimaryOnly
action 123, incident: members go on
action 123, turn 1, step: consume
action 123, turn 2, assignor: Some(range)
action 123, turn 3, step: old epoch
action 123, turn 3, requires stable offsets: yes
action 123, turn 4, step: old epoch
action 123, turn 5, step: consume
action 124, request: work on jobs
action 124, client: topics-2
action 124, queue: ByKey
action 124, step: retry
action 124, wait ms: 3
action 124, order of effects: 1
action 125, request: work on jobs
action 125, client: topics-1
action 125, queue: ByKey
action 125, step: fail
action 125, topic: 1
action 125, most: 1
action 125, lease ms: 20
action 125, order of effects: 3
action 125, pause: PrimaryOnly
action 126, request: work on jobs
action 126, client: topics-2
action 126, step: fail
action 126, order of effects: 1
action 126, pause: PrimaryOnly
action 127, request: work on jobs
action 127, client: line-2
action 127, most: 3
action 127, lease ms: 20
action 127, pause: PrimaryOnly
action 128, request: work on jobs
action 128, client: redis-1
action 128, queue: ByKey
action 128, most: 3
action 128, wait ms: 3
action 128, pause: PrimaryOnly
action 129, request: work on jobs
action 129, client: redis-1
action 129, queue: ByKey
action 129, order of effects: 2
action 129, pause: PrimaryOnly
action 130, request: work on jobs
action 130, client: line-2
action 130, queue: ByKey
action 130, topic: 1
action 130, most: 1
action 130, order of effects: 2
action 130, pause: PrimaryOnly
action 131, request: work on jobs
action 131, client: redis-1
action 131, step: reserve
action 131, most: 3
action 131, order of effects: 3
action 131, pause: PrimaryOnly
action 132, request: work on jobs
action 132, client: redis-1
action 132, queue: ByKey
action 132, order of effects: 2
action 132, pause: PrimaryOnly
action 133, incident: a producer goes on
action 133, client: 2
action 133, messages: 2
action 133, key: abc
action 133, delay ms: 100
action 133, key #2: rare
action 133, tombstone #2: yes
action 134, request: consume with an epoch
action 134, client: kafka-2
action 134, step: consume
action 134, one topic: yes
action 134, order of effects: 1
action 134, pause: PrimaryOnly
action 135, request: work on jobs
action 135, client: topics-1
action 135, queue: ByKey
action 135, replicated: yes
action 135, order of effects: 4
action 135, pause: PrimaryOnly
action 136, request: work on jobs
action 136, client: topics-1
action 136, topic: 1
action 136, partition: 1
action 136, most: 1
action 136, lease ms: 20
action 136, wait ms: 3
action 136, order of effects: 4
action 136, pause: PrimaryOnly
action 137, request: publish
action 137, client: topics-1
action 137, topic: 1
action 137, key: abc
action 137, bytes: 30
action 137, replicated: yes
action 137, pause: PrimaryOnly
action 138, incident: a job stays behind
action 139, request: work on jobs
action 139, client: topics-2
action 139, queue: ByKey
action 139, most: 3
action 139, lease ms: 20
action 139, order of effects: 1
action 139, pause: PrimaryOnly
action 140, request: publish
action 140, client: topics-1
action 140, key: 21
action 140, bytes: 200
action 140, order of effects: 2
action 140, pause: PrimaryOnly
action 141, request: work on jobs
action 141, client: redis-2
action 141, queue: ByKey
action 141, topic: 1
action 141, most: 3
action 142, request: work on jobs
action 142, client: redis-1
action 142, queue: ByKey
action 142, order of effects: 3
action 142, pause: PrimaryOnly
action 143, incident: a scrub
action 144, request: publish
action 144, client: kafka-1
action 144, messages: 4
action 144, codec: lz4
action 144, more messages: 5
action 144, bytes: 200
action 144, key #2: foobar
action 144, bytes #2: 200
action 144, key #3: rare
action 144, key #4: 21
action 144, bytes #5: 30
action 144, delay ms #5: 100
action 144, key #6: rare
action 144, key #7: abc
action 144, key #8: abc
action 144, key #9: abc
action 144, tombstone #7: yes
action 144, replicated: yes
action 144, order of effects: 4
action 144, pause: PrimaryOnly
action 145, incident: a group runs ahead
action 146, request: work on jobs
action 146, client: topics-2
action 146, step: reserve
action 146, most: 3
action 146, lease ms: 20
action 146, wait ms: 3
action 146, order of effects: 2
action 146, pause: PrimaryOnly
action 147, request: transact in Kafka
action 147, client: kafka-2
action 147, order of effects: 3
action 148, request: work on jobs
action 148, client: topics-2
action 148, step: fail
action 148, topic: 1
action 148, wait ms: 3
action 148, pause: PrimaryOnly
action 149, request: work on jobs
action 149, client: topics-2
action 149, queue: ByKey
action 149, step: fail
action 149, replicated: yes
action 149, order of effects: 2
action 149, pause: PrimaryOnly
action 150, request: work on jobs
action 150, queue: ByKey
action 150, step: fail
action 150, order of effects: 1
action 150, pause: Effects(0)
action 151, request: work on jobs
action 151, queue: ByKey
action 151, pause: PrimaryOnly
action 152, request: work on jobs
action 152, queue: ByKey
action 152, replicated: yes
action 152, order of effects: 2
action 152, pause: PrimaryOnly
action 153, request: work on jobs
action 153, client: topics-1
action 153, topic: 1
action 153, most: 1
action 153, wait ms: 3
action 153, order of effects: 3
action 153, pause: PrimaryOnly
action 154, request: work on jobs
action 154, client: topics-2
action 154, step: fail
action 154, wait ms: 3
action 154, order of effects: 2
action 154, pause: PrimaryOnly
action 155, request: consume with an epoch
action 155, step: consume
action 155, order of effects: 4
action 155, pause: PrimaryOnly
action 156, request: work on jobs
action 156, replicated: yes
action 156, order of effects: 1
action 156, pause: PrimaryOnly
action 157, request: consume with an epoch
action 157, step: subscribe
action 157, assignor: Some(uniform)
action 157, order of effects: 1
action 157, pause: PrimaryOnly
action 158, request: work on jobs
action 158, most: 3
action 158, wait ms: 3
action 158, order of effects: 3
action 158, pause: PrimaryOnly
action 159, request: work on jobs
action 159, step: fail
action 159, most: 3
action 159, order of effects: 1
action 159, pause: PrimaryOnly
action 160, request: work on jobs
action 160, client: topics-1
action 160, queue: ByKey
action 160, step: fail
action 160, topic: 1
action 160, partition: 1
action 160, order of effects: 4
action 160, pause: PrimaryOnly
action 161, request: work on jobs
action 161, client: line-2
action 161, queue: ByKey
action 161, step: fail
action 161, topic: 1
action 161, most: 3
action 161, lease ms: 20
action 161, order of effects: 2
action 161, pause: PrimaryOnly
action 162, request: work on jobs
action 162, queue: ByKey
action 162, replicated: yes
action 162, order of effects: 1
action 162, pause: PrimaryOnly
action 163, request: work on jobs
action 163, step: cancel
action 163, order of effects: 4
action 163, pause: PrimaryOnly
action 164, request: work on jobs
action 164, client: topics-1
action 164, queue: ByKey
action 164, step: fail
action 164, most: 3
action 164, order of effects: 4
action 164, pause: PrimaryOnly
action 165, request: work on jobs
action 165, queue: ByKey
action 165, step: fail
action 165, most: 3
action 165, order of effects: 1
action 165, pause: PrimaryOnly
action 166, request: work on jobs
action 166, client: topics-1
action 166, queue: ByKey
action 166, step: reserve
action 166, most: 3
action 166, lease ms: 20
action 166, order of effects: 1
action 166, pause: PrimaryOnly
action 167, incident: a job stays behind
action 168, request: consume with an epoch
action 168, step: consume
action 168, order of effects: 4
action 168, pause: PrimaryOnly
action 169, request: transact in Kafka
action 169, step: offset
action 169, topic: 1
action 169, partition: 1
action 169, offset: end
action 169, order of effects: 2
action 169, pause: PrimaryOnly
action 170, request: work on jobs
action 170, client: redis-1
action 170, order of effects: 3
action 170, pause: PrimaryOnly
action 171, incident: a job stays behind
action 172, request: work on jobs
action 172, client: redis-2
action 172, step: reserve
action 172, order of effects: 3
action 172, pause: PrimaryOnly
action 173, request: consume with an epoch
action 173, step: keeps its partitions
action 173, pause: PrimaryOnly
action 174, request: work on jobs
action 174, client: redis-1
action 174, queue: ByKey
action 174, topic: 1
action 174, partition: 1
action 174, order of effects: 3
action 174, pause: PrimaryOnly
action 175, request: work on jobs
action 175, client: redis-1
action 175, queue: ByKey
action 175, most: 1
action 175, order of effects: 4
action 175, pause: PrimaryOnly
action 176, request: work on jobs
action 176, client: topics-2
action 176, step: retry
action 176, topic: 1
action 176, partition: 1
action 176, order of effects: 3
action 176, pause: PrimaryOnly
action 177, incident: a producer goes on
action 177, client: 2
action 177, step: commit
action 178, incident: broken copy
action 178, copy: 1
action 178, how: hangs
action 179, request: work on jobs
action 179, client: topics-1
action 179, queue: ByKey
action 179, order of effects: 1
action 179, pause: PrimaryOnly
action 180, request: work on jobs
action 180, client: topics-2
action 180, queue: ByKey
action 180, step: fail
action 180, order of effects: 4
action 180, pause: PrimaryOnly
action 181, request: work on jobs
action 181, client: topics-1
action 181, step: fail
action 181, topic: 1
action 181, lease ms: 20
action 181, order of effects: 4
action 181, pause: PrimaryOnly
action 182, request: consume with an epoch
action 182, client: kafka-2
action 182, step: wrong epoch
action 182, pause: PrimaryOnly
action 183, request: work on jobs
action 183, client: topics-2
action 183, replicated: yes
action 183, pause: PrimaryOnly
action 184, request: work on jobs
action 184, client: redis-1
action 184, queue: ByKey
action 184, order of effects: 4
action 184, pause: PrimaryOnly
action 185, incident: a read during a commit
action 185, step: abort
action 185, messages: 4
action 185, bytes: 200
action 185, key #2: abc
action 185, bytes #2: 30
action 185, key #3: abc
action 185, tombstone #2: yes
action 185, key #4: 21
action 186, request: work on jobs
action 186, queue: ByKey
action 186, step: fail
action 186, delay ms: 3000
action 186, order of effects: 3
action 186, pause: PrimaryOnly
action 187, request: work on jobs
action 187, client: topics-2
action 187, queue: ByKey
action 187, replicated: yes
action 187, order of effects: 2
action 187, pause: PrimaryOnly
action 188, incident: a producer goes on
action 188, steps: 12
action 188, codec: zstd
action 188, key: foobar
action 188, tombstone: yes
action 188, step #2: abort
action 188, topic #2: 1
action 188, partition: 1
action 188, messages #2: 2
action 188, delay ms: 5
action 188, key #3: abc
action 188, bytes #2: 30
action 188, step #4: abort
action 188, codec #3: zstd
action 188, more messages #2: 1
action 188, key #4: abc
action 188, bytes #3: 200
action 188, key #5: abc
action 188, tombstone #4: yes
action 188, topic #4: 1
action 188, key #6: abc
action 188, bytes #4: 30
action 188, delay ms #4: 5
action 188, step #7: offset
action 188, step #8: abort
action 188, step #9: offset
action 188, topic #7: 1
action 188, partition #3: 1
action 188, codec #5: snappy
action 188, more messages #3: 1
action 188, key #7: foobar
action 188, tombstone #6: yes
action 188, key #8: abc
action 188, tombstone #7: yes
action 188, producer #15: gives up
action 188, topic #8: 1
action 188, messages #6: 2
action 188, codec #6: gzip
action 188, more messages #4: 5
action 188, bytes #5: 30
action 188, delay ms #5: 100
action 188, key #10: abc
action 188, tombstone #8: yes
action 188, bytes #6: 30
action 188, delay ms #6: 5
action 188, key #12: rare
action 188, tombstone #9: yes
action 188, key #14: abc
action 188, tombstone #10: yes
action 188, key #15: foobar
action 189, request: work on jobs
action 189, client: topics-2
action 189, step: reserve
action 189, most: 3
action 189, lease ms: 20
action 189, order of effects: 2
action 189, pause: PrimaryOnly
action 190, request: work on jobs
action 190, client: redis-1
action 190, step: reserve
action 190, topic: 1
action 190, partition: 1
action 190, most: 3
action 190, pause: PrimaryOnly
action 191, incident: power loss
action 191, at a later effect: yes
action 191, at a rare effect: yes
action 191, at: RemoveDir
action 191, after so many: 5
action 192, request: consume with an epoch
action 192, pause: PrimaryOnly
action 193, request: work on jobs
action 193, client: line-2
action 193, step: fail
action 193, pause: PrimaryOnly
action 194, request: work on jobs
action 194, client: topics-2
action 194, replicated: yes
action 194, pause: PrimaryOnly
action 195, incident: set the clock
action 195, by ms: 600000
action 196, request: work on jobs
action 196, client: redis-1
action 196, queue: ByKey
action 196, most: 3
action 196, order of effects: 4
action 196, pause: PrimaryOnly
action 197, request: work on jobs
action 197, step: retry
action 197, topic: 1
action 197, partition: 1
action 197, order of effects: 4
action 197, pause: PrimaryOnly
action 198, request: work on jobs
action 198, client: topics-2
action 198, order of effects: 1
action 198, pause: PrimaryOnly
action 199, request: consume with an epoch
action 199, client: kafka-3
action 199, step: bare heartbeat
action 199, order of effects: 2
action 199, pause: PrimaryOnly
action 200, request: work on jobs
action 200, queue: ByKey
action 200, step: reserve
action 200, order of effects: 1
action 200, pause: PrimaryOnly
action 201, request: purge
action 201, client: kafka-1
action 201, topic: 1
action 201, partition: 1
action 201, offset: middle
action 201, order of effects: 2
action 201, pause: PrimaryOnly
action 202, request: work on jobs
action 202, client: redis-2
action 202, queue: ByKey
action 202, order of effects: 2
action 202, pause: PrimaryOnly
action 203, request: work on jobs
action 203, client: topics-1
action 203, step: retry
action 203, pause: PrimaryOnly
action 204, request: work on jobs
action 204, client: redis-1
action 204, order of effects: 4
action 204, pause: PrimaryOnly
action 205, request: work on jobs
action 205, client: redis-2
action 205, queue: ByKey
action 205, order of effects: 3
action 205, pause: PrimaryOnly
action 206, request: work on jobs
action 206, topic: 1
action 206, most: 1
action 206, lease ms: 20
action 206, wait ms: 3
action 206, order of effects: 1
action 206, pause: PrimaryOnly
action 207, request: work on jobs
action 207, client: line-2
action 207, pause: PrimaryOnly
action 208, request: work
action 208, client: topics-2
action 208, most: 3
action 208, order of effects: 2
action 208, pause: PrimaryOnly
action 209, request: work on jobs
action 209, client: redis-1
action 209, queue: ByKey
action 209, step: claim
action 209, topic: 1
action 209, partition: 1
action 209, wait ms: 3
action 209, order of effects: 2
action 209, pause: PrimaryOnly
action 210, request: consume with an epoch
action 210, step: old epoch
action 210, order of effects: 3
action 210, pause: PrimaryOnly
action 211, request: transact in Kafka
action 211, client: kafka-3
action 211, order of effects: 4
action 211, pause: PrimaryOnly
action 212, request: work on jobs
action 212, client: topics-1
action 212, queue: ByKey
action 212, step: reserve
action 212, most: 3
action 212, order of effects: 1
action 212, pause: PrimaryOnly
action 213, request: transact in Kafka
action 213, messages: 2
action 213, codec: zstd
action 213, key: 21
action 213, key #2: 21
action 213, bytes #2: 200
action 213, order of effects: 4
action 213, pause: PrimaryOnly
action 214, request: work on jobs
action 214, client: redis-1
action 214, queue: ByKey
action 214, order of effects: 4
action 214, pause: PrimaryOnly
action 215, request: work on jobs
action 215, client: topics-2
action 215, queue: ByKey
action 215, replicated: yes
action 215, order of effects: 3
action 215, pause: PrimaryOnly
action 216, request: follow the leader
action 216, client: kafka-3
action 216, pause: Effects(1)
action 217, request: work on jobs
action 217, step: cancel
action 217, from the end: 2
action 217, order of effects: 3
action 217, pause: PrimaryOnly
action 218, request: work on jobs
action 218, client: topics-2
action 218, queue: ByKey
action 218, replicated: yes
action 218, order of effects: 1
action 218, pause: PrimaryOnly
action 219, request: work on jobs
action 219, client: redis-2
action 219, queue: ByKey
action 219, step: claim
action 219, topic: 1
action 219, most: 3
action 219, order of effects: 3
action 219, pause: PrimaryOnly
action 220, incident: broken copy
action 220, copy: 2
action 220, how: hangs for changes
action 221, request: work on jobs
action 221, client: topics-2
action 221, order of effects: 1
action 221, pause: PrimaryOnly
action 222, request: work on jobs
action 222, topic: 1
action 222, partition: 1
action 222, most: 1
action 222, lease ms: 20
action 222, order of effects: 1
action 222, pause: PrimaryOnly
action 223, incident: a late batch
action 224, request: work on jobs
action 224, client: topics-1
action 224, queue: ByKey
action 224, topic: 1
action 224, wait ms: 3
action 224, order of effects: 1
action 224, pause: PrimaryOnly
action 225, request: work
action 225, replicated: yes
action 225, order of effects: 3
action 225, pause: PrimaryOnly
action 226, request: work on jobs
action 226, client: topics-2
action 226, step: fail
action 226, delay ms: 3000
action 226, order of effects: 4
action 226, pause: PrimaryOnly
action 227, request: work on jobs
action 227, client: topics-1
action 227, queue: ByKey
action 227, topic: 1
action 227, most: 1
action 227, lease ms: 20
action 227, wait ms: 3
action 227, order of effects: 2
action 227, pause: PrimaryOnly
action 228, request: work on jobs
action 228, client: line-2
action 228, queue: ByKey
action 228, step: retry
action 228, topic: 1
action 228, order of effects: 2
action 228, pause: PrimaryOnly
action 229, request: publish
action 229, topic: 1
action 229, partition: 1
action 229, delay ms: 100
action 229, order of effects: 3
action 229, pause: PrimaryOnly
action 230, request: transact in Kafka
action 230, client: kafka-2
action 230, step: commit
action 230, order of effects: 1
action 230, pause: PrimaryOnly
action 231, request: work on jobs
action 231, client: topics-2
action 231, queue: ByKey
action 231, step: cancel
action 231, topic: 1
action 231, partition: 1
action 231, from the end: 5
action 231, order of effects: 4
action 231, pause: PrimaryOnly
action 232, request: work on jobs
action 232, step: fail
action 232, topic: 1
action 232, most: 3
action 232, lease ms: 20
action 232, pause: PrimaryOnly
action 233, request: transact in Kafka
action 233, order of effects: 4
action 233, pause: PrimaryOnly
action 234, request: consume with an epoch
action 234, client: kafka-2
action 234, step: consume
action 235, request: work on jobs
action 235, client: topics-1
action 235, queue: ByKey
action 235, step: fail
action 235, order of effects: 4
action 235, pause: PrimaryOnly
action 236, request: transact in Kafka
action 237, request: work on jobs
action 237, step: retry
action 237, topic: 1
action 237, partition: 1
action 237, order of effects: 2
action 237, pause: PrimaryOnly
action 238, request: follow the leader
action 238, topic: 1
action 238, order of effects: 2
action 238, pause: PrimaryOnly
action 239, request: work
action 239, client: redis-1
action 239, topic: 1
action 239, most: 3
action 239, pause: PrimaryOnly
action 240, request: work on jobs
action 240, client: redis-1
action 240, order of effects: 1
action 240, pause: PrimaryOnly
action 241, incident: takeover
action 241, luck with the store: 46
action 241, write in progress to topics/race%3Afrance/queues/by%20key/log/00000000000000000019.log at 2560: 42 bytes done
action 241, write in progress to topics/orders/queues/jobs/log/00000000000000000059.log at 3006: 42 bytes done
action 241, start 1, the recovery is audited: yes
action 241, start 1, effects until the first kill: 22
action 241, the old broker starts again: yes
action 242, request: work on jobs
action 242, topic: 1
action 242, partition: 1
action 242, pause: Effects(5)
action 243, request: work on jobs
action 243, topic: 1
action 243, most: 1
action 243, order of effects: 2
action 243, pause: PrimaryOnly
action 244, request: work on jobs
action 244, client: redis-1
action 244, queue: ByKey
action 244, step: reserve
action 244, most: 3
action 244, order of effects: 2
action 244, pause: PrimaryOnly
action 245, request: work on jobs
action 245, client: topics-2
action 245, queue: ByKey
action 245, step: fail
action 245, most: 3
action 245, order of effects: 2
action 245, pause: PrimaryOnly
action 246, request: work
action 246, client: redis-2
action 246, step: take
action 246, topic: 1
action 246, most: 1
action 246, order of effects: 1
action 246, pause: PrimaryOnly
action 247, request: consume with an epoch
action 247, step: old epoch
action 247, requires stable offsets: yes
action 247, order of effects: 3
action 248, request: transact in Kafka
action 248, client: kafka-2
action 248, order of effects: 3
action 248, pause: PrimaryOnly
action 249, incident: takeover after a deletion
action 249, log: 2
action 249, codec: snappy
action 249, write in progress to topics/race%3Afrance%231/log/00000000000000000066.log at 1024: 42 bytes done
action 250, request: transact in Kafka
action 250, order of effects: 2
action 250, pause: PrimaryOnly
action 251, incident: a producer goes on
action 251, client: 1
action 251, timeout ms: 50
action 252, request: work on jobs
action 252, client: topics-1
action 252, queue: ByKey
action 252, step: fail
action 252, topic: 1
action 252, most: 3
action 252, order of effects: 4
action 252, pause: PrimaryOnly
action 253, request: work on jobs
action 253, client: line-2
action 253, queue: ByKey
action 253, most: 3
action 253, lease ms: 20
action 253, wait ms: 3
action 253, pause: PrimaryOnly
action 254, request: work on jobs
action 254, client: topics-1
action 254, queue: ByKey
action 254, most: 3
action 254, order of effects: 4
action 254, pause: PrimaryOnly
action 255, request: work on jobs
action 255, client: redis-2
action 255, queue: ByKey
action 255, topic: 1
action 255, partition: 1
action 255, most: 3
action 255, wait ms: 3
action 255, order of effects: 1
action 255, pause: PrimaryOnly
action 256, request: work
action 256, client: topics-1
action 256, most: 1
action 256, lease ms: 20
action 256, wait ms: 3
action 256, order of effects: 3
action 256, pause: PrimaryOnly
action 257, request: work
action 257, client: line-2
action 257, topic: 1
action 257, partition: 1
action 257, most: 1
action 257, order of effects: 4
action 257, pause: PrimaryOnly
action 258, request: work on jobs
action 258, client: redis-1
action 258, queue: ByKey
action 258, most: 3
action 258, order of effects: 4
action 258, pause: PrimaryOnly
action 259, request: work on jobs
action 259, client: topics-1
action 259, queue: ByKey
action 259, replicated: yes
action 259, order of effects: 3
action 259, pause: PrimaryOnly
action 260, request: work on jobs
action 260, client: redis-1
action 260, queue: ByKey
action 260, pause: Effects(2)
action 261, request: transact in Kafka
action 261, client: kafka-3
action 261, order of effects: 2
action 262, request: work on jobs
action 262, client: redis-1
action 262, most: 3
action 262, pause: PrimaryOnly
action 263, request: work on jobs
action 263, client: line-2
action 263, topic: 1
action 263, partition: 1
action 263, most: 3
action 263, order of effects: 3
action 263, pause: PrimaryOnly
action 264, request: consume with an epoch
action 264, client: kafka-2
action 264, step: consume
action 264, pause: PrimaryOnly
action 265, incident: a group runs ahead
action 266, request: consume with an epoch
action 266, client: kafka-3
action 266, order of effects: 3
action 266, pause: PrimaryOnly
action 267, request: work on jobs
action 267, queue: ByKey
action 267, most: 3
action 267, wait ms: 3
action 267, pause: PrimaryOnly
action 268, request: work on jobs
action 268, client: topics-1
action 268, step: fail
action 268, most: 3
action 268, lease ms: 20
action 268, order of effects: 2
action 268, pause: PrimaryOnly
action 269, request: consume with an epoch
action 269, order of effects: 3
action 269, pause: PrimaryOnly
action 270, incident: members go on
action 270, turn 0, step: consume
action 270, turn 0, one topic: yes
action 270, turn 0, assignor: Some(range)
action 270, turn 1, step: keeps its partitions
action 270, turn 1, one topic: yes
action 270, turn 2, also packed topics: yes
action 270, turn 2, by pattern: yes
action 270, turn 2, assignor: Some(range)
action 270, turn 3, step: consume
action 270, turn 4, step: bare heartbeat
action 271, request: work on jobs
action 271, client: topics-2
action 271, step: fail
action 271, most: 3
action 271, wait ms: 3
action 271, order of effects: 4
action 271, pause: PrimaryOnly
action 272, request: work on jobs
action 272, queue: ByKey
action 272, step: fail
action 272, order of effects: 1
action 272, pause: PrimaryOnly
action 273, request: work on jobs
action 273, client: line-2
action 273, queue: ByKey
action 273, step: fail
action 273, replicated: yes
action 273, order of effects: 2
action 274, request: consume with an epoch
action 274, order of effects: 3
action 274, pause: PrimaryOnly
action 275, incident: a job stays behind
action 276, request: transact in Kafka
action 276, order of effects: 1
action 276, pause: PrimaryOnly
action 277, request: work on jobs
action 277, client: line-2
action 277, replicated: yes
action 277, order of effects: 4
action 277, pause: PrimaryOnly
action 278, request: work on jobs
action 278, queue: ByKey
action 278, order of effects: 1
action 278, pause: PrimaryOnly
action 279, request: publish
action 279, client: topics-2
action 279, key: abc
action 279, unforced: Some(Written)
action 279, order of effects: 1
action 279, pause: PrimaryOnly
action 280, request: work on jobs
action 280, client: topics-2
action 280, step: cancel
action 280, topic: 1
action 280, partition: 1
action 280, from the end: 5
action 281, request: follow the leader
action 281, topic: 1
action 281, partition: 1
action 281, order of effects: 4
action 281, pause: PrimaryOnly
action 282, request: work on jobs
action 282, client: topics-1
action 282, queue: ByKey
action 282, step: reserve
action 282, topic: 1
action 282, partition: 1
action 282, most: 1
action 282, pause: PrimaryOnly
action 283, request: follow the leader
action 283, topic: 1
action 283, order of effects: 1
action 283, pause: PrimaryOnly
action 284, request: work on jobs
action 284, queue: ByKey
action 284, step: fail
action 284, topic: 1
action 284, partition: 1
action 284, order of effects: 4
action 284, pause: PrimaryOnly
action 285, incident: takeover after a deletion
action 285, codec: gzip
action 285, a start in between: yes
action 285, write in progress to topics/orders/log/00000000000000000192.log at 512: 42 bytes done
action 286, request: work on jobs
action 286, client: redis-1
action 286, queue: ByKey
action 286, most: 3
action 286, lease ms: 20
action 286, order of effects: 1
action 286, pause: PrimaryOnly
action 287, incident: a producer goes on
action 287, steps: 4
action 287, step: offset
action 287, topic: 1
action 287, offset: near the end
action 287, timeout ms: 3000
action 287, step #2: offset
action 287, topic #3: 1
action 287, partition #2: 1
action 287, messages: 4
action 287, codec: snappy
action 287, more messages: 1
action 287, key #2: abc
action 287, tombstone: yes
action 287, key #3: 21
action 287, key #4: abc
action 287, bytes #3: 30
action 287, key #5: 21
action 287, bytes #4: 30
action 287, delay ms #4: 5
action 288, request: work on jobs
action 288, client: topics-1
action 288, topic: 1
action 288, most: 3
action 288, wait ms: 3
action 288, order of effects: 1
action 288, pause: PrimaryOnly
action 289, request: consume with an epoch
action 289, step: subscribe
action 289, order of effects: 1
action 289, pause: PrimaryOnly
action 290, request: publish
action 290, client: topics-1
action 290, key: 21
action 290, bytes: 30
action 290, delay ms: 1500
action 290, unforced: Some(Accepted)
action 290, order of effects: 4
action 290, pause: PrimaryOnly
action 291, request: work on jobs
action 291, client: redis-1
action 291, most: 3
action 291, lease ms: 20
action 291, pause: PrimaryOnly
action 292, request: work on jobs
action 292, step: fail
action 292, topic: 1
action 292, most: 3
action 292, order of effects: 1
action 292, pause: PrimaryOnly
action 293, request: work on jobs
action 293, queue: ByKey
action 293, most: 3
action 293, wait ms: 3
action 293, order of effects: 4
action 293, pause: PrimaryOnly
action 294, request: set a record rule
action 294, topic: 1
action 295, incident: a producer goes on
action 295, client: 2
action 295, step: offset
action 296, request: work
action 296, client: redis-2
action 296, most: 3
action 296, pause: PrimaryOnly
action 297, request: transact in Kafka
action 297, client: kafka-3
action 297, topic: 1
action 297, codec: lz4
action 297, key: 21
action 297, bytes: 200
action 297, order of effects: 3
action 297, pause: PrimaryOnly
action 298, incident: a late batch
action 298, step: commit
action 298, key: abc
action 298, tombstone: yes
action 298, bytes: 30
action 299, request: work on jobs
action 299, client: topics-1
action 299, queue: ByKey
action 299, order of effects: 2
action 299, pause: PrimaryOnly
action 300, request: work on jobs
action 300, client: topics-2
action 300, queue: ByKey
action 300, step: reserve
action 300, topic: 1
action 300, most: 3
action 300, order of effects: 1
action 300, pause: PrimaryOnly
action 301, request: work on jobs
action 301, client: topics-2
action 301, queue: ByKey
action 301, step: configure
action 301, topic: 1
action 301, partition: 1
action 301, order of effects: 1
action 301, pause: PrimaryOnly
action 302, request: work
action 302, client: topics-2
action 302, topic: 1
action 302, most: 1
action 302, wait ms: 3
action 302, order of effects: 2
action 302, pause: PrimaryOnly
action 303, request: read
action 303, client: kafka-1
action 303, most: 1
action 303, offset: end
action 303, wait ms: 3
action 303, order of effects: 1
action 303, pause: PrimaryOnly
action 304, request: work on jobs
action 304, client: redis-1
action 304, queue: ByKey
action 304, order of effects: 1
action 304, pause: PrimaryOnly
action 305, request: work on jobs
action 305, client: topics-1
action 305, queue: ByKey
action 305, pause: PrimaryOnly
action 306, request: work on jobs
action 306, client: redis-2
action 306, topic: 1
action 306, most: 3
action 306, order of effects: 3
action 306, pause: PrimaryOnly
action 307, incident: full disk
action 307, sectors left: 10
action 308, request: work on jobs
action 308, queue: ByKey
action 308, step: fail
action 308, order of effects: 1
action 308, pause: PrimaryOnly
action 309, incident: a producer goes on
action 309, client: 2
action 309, steps: 4
action 309, topic: 1
action 309, codec: lz4
action 309, more messages: 5
action 309, key: rare
action 309, bytes: 200
action 309, delay ms: 100
action 309, key #2: foobar
action 309, key #3: abc
action 309, bytes #3: 200
action 309, key #4: foobar
action 309, bytes #4: 30
action 309, bytes #5: 30
action 309, delay ms #5: 5
action 309, key #6: foobar
action 309, tombstone #5: yes
action 309, key #7: abc
action 309, bytes #6: 30
action 309, step #3: commit
action 310, request: consume with an epoch
action 310, step: old epoch
action 310, order of effects: 4
action 310, pause: PrimaryOnly
action 311, request: work on jobs
action 311, client: redis-1
action 311, queue: ByKey
action 311, most: 3
action 311, order of effects: 4
action 311, pause: PrimaryOnly
action 312, request: work on jobs
action 312, queue: ByKey
action 312, most: 3
action 312, lease ms: 20
action 312, wait ms: 3
action 312, order of effects: 3
action 312, pause: PrimaryOnly
action 313, request: consume with an epoch
action 313, step: wrong epoch
action 313, one topic: yes
action 313, by pattern: yes
action 313, order of effects: 2
action 313, pause: PrimaryOnly
action 314, request: work on jobs
action 314, client: topics-1
action 314, queue: ByKey
action 314, order of effects: 3
action 314, pause: PrimaryOnly
action 315, request: work on jobs
action 315, client: topics-2
action 315, most: 3
action 315, wait ms: 3
action 315, order of effects: 2
action 315, pause: PrimaryOnly
action 316, request: work on jobs
action 316, queue: ByKey
action 316, replicated: yes
action 316, order of effects: 1
action 316, pause: PrimaryOnly
action 317, request: work on jobs
action 317, queue: ByKey
action 317, most: 1
action 317, order of effects: 3
action 317, pause: PrimaryOnly
action 318, request: follow the leader
action 318, client: kafka-3
action 318, order of effects: 1
action 318, pause: PrimaryOnly
action 319, request: work
action 319, client: redis-1
action 319, step: take
action 319, topic: 1
action 319, partition: 1
action 319, most: 3
action 319, pause: PrimaryOnly
action 320, request: work on jobs
action 320, step: fail
action 320, delay ms: 3000
action 320, order of effects: 3
action 320, pause: PrimaryOnly
action 321, request: consume with an epoch
action 321, step: leave
action 321, order of effects: 3
action 321, pause: PrimaryOnly
action 322, request: consume with an epoch
action 322, step: consume
action 322, one topic: yes
action 322, by pattern: yes
action 322, assignor: Some(range)
action 322, order of effects: 1
action 322, pause: PrimaryOnly
action 323, request: transact in Kafka
action 323, producer: gives up
action 323, timeout ms: 50
action 323, order of effects: 2
action 323, pause: PrimaryOnly
action 324, request: work on jobs
action 324, client: topics-2
action 324, step: fail
action 324, delay ms: 3000
action 324, replicated: yes
action 324, order of effects: 1
action 324, pause: PrimaryOnly
action 325, request: work on jobs
action 325, client: redis-1
action 325, order of effects: 1
action 325, pause: PrimaryOnly
action 326, request: work on jobs
action 326, client: topics-1
action 326, replicated: yes
action 326, order of effects: 1
action 326, pause: PrimaryOnly
action 327, request: work on jobs
action 327, client: topics-2
action 327, queue: ByKey
action 327, pause: PrimaryOnly
action 328, incident: copy ahead
action 328, luck with the store: 24
action 329, request: work on jobs
action 329, step: fail
action 329, replicated: yes
action 329, order of effects: 1
action 329, pause: PrimaryOnly
action 330, request: set a record rule
action 330, topic: 1
action 331, request: transact in Kafka
action 332, request: work on jobs
action 332, client: line-2
action 332, queue: ByKey
action 332, pause: PrimaryOnly
action 333, request: alter a topic
action 333, client: topics-2
action 333, order of effects: 3
action 333, pause: PrimaryOnly
action 334, incident: a group runs ahead
action 334, log: 1
action 335, request: work on jobs
action 335, client: line-2
action 335, queue: ByKey
action 335, step: fail
action 335, replicated: yes
action 335, order of effects: 4
action 335, pause: PrimaryOnly
action 336, request: work on jobs
action 336, client: redis-1
action 336, queue: ByKey
action 336, order of effects: 2
action 336, pause: PrimaryOnly
action 337, request: work on jobs
action 337, client: redis-1
action 337, queue: ByKey
action 337, order of effects: 4
action 337, pause: PrimaryOnly
action 338, request: work on jobs
action 338, client: redis-1
action 338, most: 1
action 338, pause: PrimaryOnly
action 339, request: work on jobs
action 339, most: 3
action 339, order of effects: 3
action 339, pause: PrimaryOnly
action 340, request: consume with an epoch
action 340, step: consume
action 340, order of effects: 4
action 340, pause: PrimaryOnly
action 341, request: work on jobs
action 341, client: topics-2
action 341, step: fail
action 341, topic: 1
action 341, lease ms: 20
action 341, wait ms: 3
action 341, order of effects: 1
action 341, pause: PrimaryOnly
action 342, incident: a job stays behind
action 342, interrupted: Some(IoError)
action 342, at: Remove
action 343, request: work on jobs
action 343, client: topics-1
action 343, step: reserve
action 343, topic: 1
action 343, partition: 1
action 343, lease ms: 20
action 343, order of effects: 1
action 344, request: work on jobs
action 344, client: redis-1
action 344, order of effects: 2
action 344, pause: PrimaryOnly
action 345, request: work on jobs
action 345, client: topics-1
action 345, most: 3
action 345, wait ms: 3
action 345, order of effects: 4
action 345, pause: PrimaryOnly
action 346, request: work on jobs
action 346, client: line-2
action 346, topic: 1
action 346, partition: 1
action 346, lease ms: 20
action 346, order of effects: 2
action 346, pause: PrimaryOnly
action 347, request: work on jobs
action 347, client: topics-2
action 347, step: fail
action 347, topic: 1
action 347, most: 3
action 347, order of effects: 3
action 347, pause: PrimaryOnly
action 348, incident: a producer goes on
action 348, steps: 4
action 348, bytes: 30
action 348, delay ms: 100
action 348, step #2: offset
action 348, messages #2: 2
action 348, codec #2: gzip
action 348, more messages: 1
action 348, key #2: 21
action 348, bytes #2: 30
action 348, key #3: abc
action 348, bytes #3: 200
action 348, key #4: abc
action 348, tombstone #3: yes
action 348, topic #4: 1
action 348, partition: 1
action 348, codec #3: snappy
action 348, more messages #2: 1
action 348, key #6: foobar
action 348, producer #6: restarts
action 349, request: consume with an epoch
action 349, client: kafka-2
action 349, step: consume
action 349, pause: PrimaryOnly
action 350, request: work on jobs
action 350, client: topics-2
action 350, queue: ByKey
action 350, replicated: yes
action 350, order of effects: 2
action 350, pause: PrimaryOnly
action 351, request: consume with an epoch
action 351, step: old epoch
action 351, commits: yes
action 351, order of effects: 3
action 351, pause: PrimaryOnly
action 352, request: consume with an epoch
action 352, step: keeps its partitions
action 352, order of effects: 1
action 352, pause: PrimaryOnly
action 353, request: publish
action 353, client: topics-1
action 353, key: foobar
action 353, tombstone: yes
action 353, replicated: yes
action 353, pause: PrimaryOnly
action 354, request: consume with an epoch
action 354, client: kafka-2
action 354, step: consume
action 354, one topic: yes
action 354, by pattern: yes
action 354, assignor: Some(range)
action 354, order of effects: 1
action 354, pause: PrimaryOnly
action 355, request: work on jobs
action 355, client: redis-1
action 355, topic: 1
action 355, partition: 1
action 355, most: 1
action 355, wait ms: 3
action 355, order of effects: 1
action 355, pause: PrimaryOnly
action 356, request: follow the leader
action 356, client: kafka-2
action 356, topic: 1
action 356, pause: PrimaryOnly
action 357, request: work on jobs
action 357, client: topics-1
action 357, pause: PrimaryOnly
action 358, request: work on jobs
action 358, client: line-2
action 358, queue: ByKey
action 358, step: fail
action 358, most: 3
action 358, wait ms: 3
action 358, order of effects: 2
action 358, pause: PrimaryOnly
action 359, incident: power loss
action 359, disk0, length of reserve: 1 back from the newest
action 359, disk0, dirty sectors of topics/.commit/watermark: each by itself
action 359, disk0, sector 0 of topics/.commit/watermark: stale (2)
action 359, disk0, length of topics/__kafka_commits/log/00000000000000000097.index #2: 63 back from the newest
action 359, disk0, dirty sectors of topics/__kafka_commits/log/00000000000000000097.index: each by itself
action 359, disk0, sector 0 of topics/__kafka_commits/log/00000000000000000097.index: stale
action 359, disk0, length of topics/orders/queues/by%20key/log/00000000000000000213.log: 1 back from the newest
action 359, disk0, length of topics/orders/queues/jobs/log/00000000000000000095.log: 2 back from the newest
action 359, disk0, length of topics/orders/queues/stream/log/00000000000000000227.log: 1 back from the newest
action 359, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log: 1 back from the newest
action 359, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log: each by itself
action 359, disk0, length of topics/race%3Afrance%231/queues/jobs/log/00000000000000000022.log #2: 124 back from the newest
action 359, disk0, dirty sectors of topics/race%3Afrance%231/queues/jobs/log/00000000000000000022.log: each by itself
action 359, disk1, 212 unforced operations on names: all lost
action 359, disk1, length of ballast: 2 back from the newest
action 359, disk1, length of reserve #2: 36878 back from the newest
action 359, disk1, dirty sectors of reserve: the first ones new
action 359, disk1, new sectors of reserve: all but the last 453
action 359, disk1, length of topics/orders/log/00000000000000000041.index: 1 back from the newest
action 359, disk1, length of topics/orders/log/00000000000000000091.index #2: 72 back from the newest
action 359, disk1, length of topics/orders/queues/by%20key/log/00000000000000000213.log: 2 back from the newest
action 359, disk1, length of topics/orders/queues/by%20key/log/00000000000000000213.log #2: 8 back from the newest
action 359, disk1, dirty sectors of topics/orders/queues/by%20key/log/00000000000000000213.log: each by itself
action 359, disk1, sector 16 of topics/orders/queues/by%20key/log/00000000000000000213.log: stale (3)
action 359, disk1, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 359, disk1, sector 0 of topics/orders/queues/by%20key/watermark: unforced version 3
action 359, disk1, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 359, disk1, sector 0 of topics/orders/queues/jobs/watermark: stale (2)
action 359, disk1, length of topics/orders/queues/stream/log/00000000000000000227.log: 1 back from the newest
action 359, disk1, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
action 359, disk1, length of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log #2: 131 back from the newest
action 359, disk1, length of topics/race%3Afrance%231/queues/jobs/log/00000000000000000022.log #2: 93 back from the newest
action 359, disk1, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 359, disk1, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: old
action 359, disk2, length of reserve: 1 back from the newest
action 359, disk2, dirty sectors of topics/.commit/watermark: each by itself
action 359, disk2, sector 0 of topics/.commit/watermark: old
action 359, disk2, length of topics/__kafka_commits/log/00000000000000000097.index: 1 back from the newest
action 359, disk2, length of topics/orders/log/00000000000000000041.index: 1 back from the newest
action 359, disk2, length of topics/orders/log/00000000000000000091.index #2: 26 back from the newest
action 359, disk2, length of topics/orders/queues/by%20key/log/00000000000000000213.log #2: 36 back from the newest
action 359, disk2, dirty sectors of topics/orders/queues/by%20key/log/00000000000000000213.log: each by itself
action 359, disk2, sector 16 of topics/orders/queues/by%20key/log/00000000000000000213.log: old
action 359, disk2, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 359, disk2, sector 0 of topics/orders/queues/by%20key/watermark: stale (4)
action 359, disk2, length of topics/orders/queues/jobs/log/00000000000000000095.log: 2 back from the newest
action 359, disk2, length of topics/orders/queues/stream/log/00000000000000000227.log #2: 36 back from the newest
action 359, disk2, length of topics/orders.dead/log/00000000000000000003.index: 1 back from the newest
action 359, disk2, length of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log: 2 back from the newest
action 359, disk2, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 359, disk2, sector 0 of topics/race%3Afrance/queues/jobs/watermark: stale (5)
action 359, disk2, length of topics/race%3Afrance%231/queues/jobs/log/00000000000000000022.log: 1 back from the newest
action 359, disk2, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 359, disk2, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: stale (3)
action 359, start 1, disk1: is lost
action 359, start 1, at one of the rarest effects: Some(Kill)
action 360, request: transact in Kafka
action 360, key: abc
action 360, bytes: 200
action 360, order of effects: 3
action 360, pause: PrimaryOnly
action 361, request: work on jobs
action 361, queue: ByKey
action 361, step: fail
action 361, topic: 1
action 361, most: 1
action 361, pause: PrimaryOnly
action 362, request: work on jobs
action 362, client: redis-2
action 362, topic: 1
action 362, partition: 1
action 362, wait ms: 3
action 362, pause: PrimaryOnly
action 363, request: work on jobs
action 363, client: redis-1
action 363, most: 1
action 363, order of effects: 3
action 363, pause: PrimaryOnly
action 364, request: work on jobs
action 364, client: topics-1
action 364, step: fail
action 364, topic: 1
action 364, most: 3
action 364, wait ms: 3
action 364, order of effects: 1
action 364, pause: PrimaryOnly
action 365, request: consume with an epoch
action 365, client: kafka-2
action 365, step: consume
action 365, order of effects: 3
action 365, pause: PrimaryOnly
action 366, request: work on jobs
action 366, client: topics-2
action 366, queue: ByKey
action 366, step: fail
action 366, most: 1
action 366, order of effects: 2
action 366, pause: PrimaryOnly
action 367, incident: takeover
action 367, the old broker lives: yes
action 367, effects of the new one #2: 10
action 367, effects of the new one #3: 10
action 368, request: transact in Kafka
action 368, pause: PrimaryOnly
action 369, request: work on jobs
action 369, client: topics-1
action 369, queue: ByKey
action 369, topic: 1
action 369, partition: 1
action 369, most: 1
action 369, pause: PrimaryOnly
action 370, request: work on jobs
action 370, client: topics-2
action 370, queue: ByKey
action 370, step: retry
action 370, topic: 1
action 370, partition: 1
action 370, order of effects: 4
action 370, pause: WithoutForces
action 371, request: work on jobs
action 371, client: topics-1
action 371, step: fail
action 371, topic: 1
action 371, partition: 1
action 371, most: 3
action 371, lease ms: 20
action 371, order of effects: 1
action 371, pause: PrimaryOnly
action 372, request: work on jobs
action 372, client: redis-1
action 372, wait ms: 3
action 372, order of effects: 1
action 372, pause: PrimaryOnly
action 373, request: work on jobs
action 373, queue: ByKey
action 373, step: fail
action 373, most: 3
action 373, wait ms: 3
action 373, order of effects: 3
action 373, pause: PrimaryOnly
action 374, request: transact in Kafka
action 374, client: kafka-3
action 374, topic: 1
action 374, partition: 1
action 374, key: abc
action 374, delay ms: 1500
action 374, pause: OneIsLate
action 374, effects before it: 5
action 375, request: work on jobs
action 375, client: topics-2
action 375, step: fail
action 375, topic: 1
action 375, order of effects: 3
action 375, pause: PrimaryOnly
action 376, request: work on jobs
action 376, client: topics-1
action 376, queue: ByKey
action 376, order of effects: 1
action 376, pause: PrimaryOnly
action 377, request: work on jobs
action 377, client: redis-1
action 377, order of effects: 4
action 377, pause: PrimaryOnly
action 378, request: work on jobs
action 378, client: redis-1
action 378, queue: ByKey
action 378, topic: 1
action 378, partition: 1
action 378, most: 3
action 378, lease ms: 20
action 378, order of effects: 4
action 378, pause: PrimaryOnly
action 379, request: transact in Kafka
action 379, client: kafka-3
action 379, pause: PrimaryOnly
action 380, request: work on jobs
action 380, client: topics-2
action 380, order of effects: 1
action 380, pause: PrimaryOnly
action 381, request: work on jobs
action 381, client: topics-1
action 381, replicated: yes
action 381, order of effects: 2
action 381, pause: PrimaryOnly
action 382, request: work on jobs
action 382, client: topics-2
action 382, lease ms: 20
action 382, wait ms: 3
action 382, pause: PrimaryOnly
action 383, request: consume with an epoch
action 383, step: bare heartbeat
action 383, order of effects: 4
action 383, pause: PrimaryOnly
action 384, incident: takeover
action 384, luck with the store: 29
action 384, the old broker lives: yes
action 384, effects of the new one: 100
action 384, effects of the new one #2: 3
action 384, effects of the new one #3: 30
action 384, the old broker starts again: yes
action 385, request: work on jobs
action 385, step: cancel
action 385, from the end: 2
action 385, pause: PrimaryOnly
action 386, request: work on jobs
action 386, client: topics-1
action 386, step: configure
action 386, topic: 1
action 386, order of effects: 4
action 386, pause: PrimaryOnly
action 387, request: transact in Kafka
action 387, pause: PrimaryOnly
action 388, request: work on jobs
action 388, client: redis-1
action 388, topic: 1
action 388, partition: 1
action 388, most: 3
action 388, lease ms: 20
action 388, order of effects: 3
action 388, pause: PrimaryOnly
action 389, request: work on jobs
action 389, step: fail
action 389, topic: 1
action 389, partition: 1
action 389, order of effects: 1
action 389, pause: PrimaryOnly
action 390, request: work on jobs
action 390, client: redis-1
action 390, queue: ByKey
action 390, most: 1
action 390, wait ms: 3
action 390, pause: PrimaryOnly
action 391, request: work on jobs
action 391, client: line-2
action 391, step: fail
action 391, most: 3
action 391, wait ms: 3
action 391, order of effects: 3
action 391, pause: PrimaryOnly
action 392, request: transact in Kafka
action 393, request: work on jobs
action 393, queue: ByKey
action 393, step: reserve
action 393, topic: 1
action 393, order of effects: 1
action 393, pause: PrimaryOnly
action 394, request: work on jobs
action 394, client: redis-1
action 394, queue: ByKey
action 394, step: reserve
action 394, lease ms: 20
action 394, order of effects: 3
action 394, pause: PrimaryOnly
action 395, request: work on jobs
action 395, client: redis-1
action 395, order of effects: 4
action 395, pause: PrimaryOnly
action 396, request: read
action 396, most: 3
action 396, pause: PrimaryOnly
action 397, request: work on jobs
action 397, client: redis-1
action 397, topic: 1
action 397, partition: 1
action 397, most: 3
action 397, lease ms: 20
action 397, order of effects: 1
action 397, pause: PrimaryOnly
action 398, request: consume with an epoch
action 398, client: kafka-3
action 398, step: wrong epoch
action 398, order of effects: 2
action 398, pause: PrimaryOnly
action 399, incident: a job stays behind
action 400, request: transact in Kafka
action 400, order of effects: 2
action 400, pause: PrimaryOnly
action 401, incident: an end on a full disk
action 401, step: offset
action 401, step #2: commit
action 401, step #3: offset
action 401, topic #2: 1
action 401, partition: 1
action 401, step #4: commit
action 401, step #5: offset
action 401, step #6: offset
action 401, step #7: offset
action 401, topic #5: 1
action 401, partition #2: 1
action 401, offset #2: middle
action 401, step #8: abort
action 401, producer #12: gives up
action 401, timeout ms: 50
action 401, topic #6: 1
action 401, messages: 4
action 401, key: abc
action 401, bytes: 30
action 401, key #2: 21
action 401, bytes #2: 200
action 401, delay ms #3: 100
action 401, key #4: abc
action 401, tombstone #3: yes
action 401, sectors left: 2
action 401, publishes: 1
action 402, request: consume with an epoch
action 402, step: bare heartbeat
action 402, order of effects: 1
action 402, pause: PrimaryOnly
action 403, request: work on jobs
action 403, client: redis-1
action 403, queue: ByKey
action 403, pause: PrimaryOnly
action 404, incident: a producer goes on
action 404, client: 2
action 405, request: publish
action 405, client: topics-1
action 405, key: abc
action 405, tombstone: yes
action 405, replicated: yes
action 405, order of effects: 4
action 405, pause: PrimaryOnly
action 406, request: publish
action 406, client: topics-1
action 406, key: 21
action 406, unforced: Some(Accepted)
action 406, order of effects: 3
action 406, pause: PrimaryOnly
action 407, incident: a producer goes on
action 407, client: 1
action 407, steps: 12
action 407, step: offset
action 407, topic: 1
action 407, partition: 1
action 407, offset: end
action 407, step #2: abort
action 407, codec: lz4
action 407, more messages: 5
action 407, key: abc
action 407, tombstone: yes
action 407, key #2: foobar
action 407, bytes: 30
action 407, key #3: abc
action 407, tombstone #3: yes
action 407, key #5: abc
action 407, bytes #3: 30
action 407, key #6: foobar
action 407, bytes #4: 200
action 407, producer #23: gives up
action 407, timeout ms: 3000
action 408, incident: power loss
action 408, disk0, length of reserve: 1 back from the newest
action 408, disk0, length of topics/__kafka_commits/log/00000000000000000101.index: 1 back from the newest
action 408, disk0, length of topics/__kafka_commits/log/00000000000000000105.index #2: 180 back from the newest
action 408, disk0, length of topics/__kafka_commits/log/00000000000000000112.index: 1 back from the newest
action 408, disk0, length of topics/__kafka_commits/log/00000000000000000115.index: 1 back from the newest
action 408, disk0, length of topics/__kafka_commits/log/00000000000000000118.index #2: 83 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000250.index: 1 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000253.index: 1 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000256.index #2: 59 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000259.index: 1 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000262.index: 1 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000265.index #2: 22 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000268.index #2: 71 back from the newest
action 408, disk0, length of topics/orders/log/00000000000000000272.index: 1 back from the newest
action 408, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: 2 back from the newest
action 408, disk0, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
action 408, disk0, sector 0 of topics/race%3Afrance/queues/by%20key/watermark: old
action 408, disk0, length of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log: 1 back from the newest
action 408, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 408, disk0, sector 0 of topics/race%3Afrance/queues/jobs/watermark: garbage
action 408, disk0, garbage in sector 0 of topics/race%3Afrance/queues/jobs/watermark: pattern 64245
action 408, disk0, length of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 408, disk0, dirty sectors of topics/race%3Afrance%230.dead/watermark: each by itself
action 408, disk0, sector 0 of topics/race%3Afrance%230.dead/watermark: stale (2)
action 408, disk0, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 408, disk0, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: garbage
action 408, disk0, garbage in sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: pattern 1320
action 408, disk1, 2 unforced operations on names: each by itself
action 408, disk1, creation of topics/orders/log/00000000000000000272.index: lost
action 408, disk1, length of reserve #2: 32441 back from the newest
action 408, disk1, dirty sectors of reserve: each by itself
action 408, disk1, sector 0 of reserve: stale (2)
action 408, disk1, sector 1 of reserve: garbage
action 408, disk1, garbage in sector 1 of reserve: pattern 41916
action 408, disk1, sector 2 of reserve: stale
action 408, disk1, sector 5 of reserve: stale
action 408, disk1, sector 6 of reserve: stale (3)
action 408, disk1, sector 8 of reserve: stale
action 408, disk1, sector 9 of reserve: stale (2)
action 408, disk1, sector 11 of reserve: stale
action 408, disk1, sector 12 of reserve: stale (3)
action 408, disk1, sector 13 of reserve: stale (4)
action 408, disk1, sector 14 of reserve: stale (3)
action 408, disk1, sector 15 of reserve: stale (4)
action 408, disk1, sector 17 of reserve: stale
action 408, disk1, sector 18 of reserve: stale (2)
action 408, disk1, sector 20 of reserve: stale (4)
action 408, disk1, sector 21 of reserve: stale (2)
action 408, disk1, sector 22 of reserve: stale
action 408, disk1, sector 23 of reserve: stale (3)
action 408, disk1, sector 24 of reserve: stale
action 408, disk1, sector 25 of reserve: garbage
action 408, disk1, garbage in sector 25 of reserve: pattern 26805
action 408, disk1, sector 26 of reserve: stale (3)
action 408, disk1, sector 28 of reserve: garbage
action 408, disk1, garbage in sector 28 of reserve: pattern 42504
action 408, disk1, sector 29 of reserve: stale (3)
action 408, disk1, sector 30 of reserve: stale (3)
action 408, disk1, sector 32 of reserve: garbage
action 408, disk1, garbage in sector 32 of reserve: pattern 583
action 408, disk1, sector 33 of reserve: stale (2)
action 408, disk1, sector 34 of reserve: stale
action 408, disk1, sector 35 of reserve: stale
action 408, disk1, sector 36 of reserve: garbage
action 408, disk1, garbage in sector 36 of reserve: pattern 1392
action 408, disk1, sector 38 of reserve: garbage
action 408, disk1, garbage in sector 38 of reserve: pattern 12264
action 408, disk1, sector 39 of reserve: stale (3)
action 408, disk1, sector 40 of reserve: stale (4)
action 408, disk1, sector 41 of reserve: stale (2)
action 408, disk1, sector 42 of reserve: stale (4)
action 408, disk1, sector 43 of reserve: stale
action 408, disk1, sector 44 of reserve: stale (3)
action 408, disk1, sector 45 of reserve: garbage
action 408, disk1, garbage in sector 45 of reserve: pattern 61949
action 408, disk1, sector 46 of reserve: stale (2)
action 408, disk1, sector 47 of reserve: stale
action 408, disk1, sector 48 of reserve: stale (4)
action 408, disk1, sector 49 of reserve: garbage
action 408, disk1, garbage in sector 49 of reserve: pattern 61772
action 408, disk1, sector 51 of reserve: stale (2)
action 408, disk1, sector 52 of reserve: stale (3)
action 408, disk1, sector 53 of reserve: stale (3)
action 408, disk1, sector 54 of reserve: garbage
action 408, disk1, garbage in sector 54 of reserve: pattern 25220
action 408, disk1, sector 55 of reserve: stale (2)
action 408, disk1, sector 56 of reserve: stale
action 408, disk1, sector 57 of reserve: stale (4)
action 408, disk1, sector 58 of reserve: stale (3)
action 408, disk1, sector 59 of reserve: garbage
action 408, disk1, garbage in sector 59 of reserve: pattern 41726
action 408, disk1, sector 61 of reserve: stale (3)
action 408, disk1, sector 62 of reserve: stale (3)
action 408, disk1, sector 64 of reserve: stale (2)
action 408, disk1, sector 65 of reserve: garbage
action 408, disk1, garbage in sector 65 of reserve: pattern 63550
action 408, disk1, sector 68 of reserve: garbage
action 408, disk1, garbage in sector 68 of reserve: pattern 47942
action 408, disk1, sector 69 of reserve: stale (2)
action 408, disk1, sector 70 of reserve: stale (3)
action 408, disk1, sector 71 of reserve: stale (4)
action 408, disk1, sector 72 of reserve: stale (3)
action 408, disk1, sector 73 of reserve: stale (3)
action 408, disk1, sector 74 of reserve: stale
action 408, disk1, sector 75 of reserve: stale (3)
action 408, disk1, sector 76 of reserve: garbage
action 408, disk1, garbage in sector 76 of reserve: pattern 5957
action 408, disk1, sector 78 of reserve: stale (4)
action 408, disk1, sector 79 of reserve: stale (2)
action 408, disk1, sector 80 of reserve: stale (2)
action 408, disk1, sector 82 of reserve: garbage
action 408, disk1, garbage in sector 82 of reserve: pattern 61487
action 408, disk1, sector 84 of reserve: stale (3)
action 408, disk1, sector 85 of reserve: stale
action 408, disk1, sector 86 of reserve: stale (2)
action 408, disk1, sector 88 of reserve: stale (3)
action 408, disk1, sector 89 of reserve: stale (3)
action 408, disk1, sector 90 of reserve: stale
action 408, disk1, sector 91 of reserve: garbage
action 408, disk1, garbage in sector 91 of reserve: pattern 49320
action 408, disk1, sector 92 of reserve: stale (3)
action 408, disk1, sector 93 of reserve: stale (3)
action 408, disk1, sector 94 of reserve: stale (4)
action 408, disk1, sector 95 of reserve: garbage
action 408, disk1, garbage in sector 95 of reserve: pattern 44702
action 408, disk1, sector 96 of reserve: stale (3)
action 408, disk1, sector 97 of reserve: stale
action 408, disk1, sector 98 of reserve: stale (3)
action 408, disk1, sector 99 of reserve: stale
action 408, disk1, sector 100 of reserve: stale (4)
action 408, disk1, sector 101 of reserve: stale (4)
action 408, disk1, sector 102 of reserve: garbage
action 408, disk1, garbage in sector 102 of reserve: pattern 8805
action 408, disk1, sector 104 of reserve: garbage
action 408, disk1, garbage in sector 104 of reserve: pattern 15914
action 408, disk1, sector 106 of reserve: stale (2)
action 408, disk1, sector 107 of reserve: stale (3)
action 408, disk1, sector 108 of reserve: stale (3)
action 408, disk1, sector 109 of reserve: stale
action 408, disk1, sector 110 of reserve: stale
action 408, disk1, sector 111 of reserve: garbage
action 408, disk1, garbage in sector 111 of reserve: pattern 21608
action 408, disk1, sector 112 of reserve: stale (3)
action 408, disk1, sector 113 of reserve: stale
action 408, disk1, sector 114 of reserve: garbage
action 408, disk1, garbage in sector 114 of reserve: pattern 28081
action 408, disk1, sector 115 of reserve: stale (2)
action 408, disk1, sector 116 of reserve: stale (4)
action 408, disk1, sector 117 of reserve: stale (3)
action 408, disk1, sector 118 of reserve: garbage
action 408, disk1, garbage in sector 118 of reserve: pattern 24654
action 408, disk1, sector 119 of reserve: stale
action 408, disk1, sector 120 of reserve: stale
action 408, disk1, sector 123 of reserve: stale
action 408, disk1, sector 124 of reserve: stale (3)
action 408, disk1, sector 125 of reserve: garbage
action 408, disk1, garbage in sector 125 of reserve: pattern 18134
action 408, disk1, sector 129 of reserve: stale (2)
action 408, disk1, sector 131 of reserve: garbage
action 408, disk1, garbage in sector 131 of reserve: pattern 51759
action 408, disk1, sector 132 of reserve: stale (3)
action 408, disk1, sector 133 of reserve: stale
action 408, disk1, sector 136 of reserve: stale (2)
action 408, disk1, sector 137 of reserve: stale (2)
action 408, disk1, sector 138 of reserve: stale
action 408, disk1, sector 139 of reserve: garbage
action 408, disk1, garbage in sector 139 of reserve: pattern 21825
action 408, disk1, sector 140 of reserve: garbage
action 408, disk1, garbage in sector 140 of reserve: pattern 18851
action 408, disk1, sector 141 of reserve: garbage
action 408, disk1, garbage in sector 141 of reserve: pattern 42043
action 408, disk1, sector 142 of reserve: stale (2)
action 408, disk1, sector 145 of reserve: stale (3)
action 408, disk1, sector 146 of reserve: stale (2)
action 408, disk1, sector 147 of reserve: stale (2)
action 408, disk1, sector 148 of reserve: stale (4)
action 408, disk1, sector 149 of reserve: stale (2)
action 408, disk1, sector 150 of reserve: stale
action 408, disk1, sector 152 of reserve: stale (4)
action 408, disk1, sector 153 of reserve: stale (4)
action 408, disk1, sector 154 of reserve: stale (2)
action 408, disk1, sector 156 of reserve: stale (2)
action 408, disk1, sector 157 of reserve: stale (4)
action 408, disk1, sector 158 of reserve: garbage
action 408, disk1, garbage in sector 158 of reserve: pattern 7340
action 408, disk1, sector 160 of reserve: stale (4)
action 408, disk1, sector 162 of reserve: stale (3)
action 408, disk1, sector 163 of reserve: stale (2)
action 408, disk1, sector 164 of reserve: stale (2)
action 408, disk1, sector 165 of reserve: stale
action 408, disk1, sector 167 of reserve: stale (3)
action 408, disk1, sector 168 of reserve: stale (4)
action 408, disk1, sector 169 of reserve: garbage
action 408, disk1, garbage in sector 169 of reserve: pattern 38086
action 408, disk1, sector 170 of reserve: stale (3)
action 408, disk1, sector 171 of reserve: stale (4)
action 408, disk1, sector 172 of reserve: stale (3)
action 408, disk1, sector 173 of reserve: stale (3)
action 408, disk1, sector 174 of reserve: garbage
action 408, disk1, garbage in sector 174 of reserve: pattern 62810
action 408, disk1, sector 177 of reserve: stale (4)
action 408, disk1, sector 178 of reserve: stale
action 408, disk1, sector 179 of reserve: stale (2)
action 408, disk1, sector 180 of reserve: stale (4)
action 408, disk1, sector 182 of reserve: stale (4)
action 408, disk1, sector 183 of reserve: stale
action 408, disk1, sector 185 of reserve: stale (2)
action 408, disk1, sector 187 of reserve: stale
action 408, disk1, sector 188 of reserve: stale
action 408, disk1, sector 189 of reserve: stale (3)
action 408, disk1, sector 190 of reserve: stale
action 408, disk1, sector 191 of reserve: stale (3)
action 408, disk1, sector 192 of reserve: stale (2)
action 408, disk1, sector 193 of reserve: garbage
action 408, disk1, garbage in sector 193 of reserve: pattern 7800
action 408, disk1, sector 195 of reserve: stale
action 408, disk1, sector 196 of reserve: stale
action 408, disk1, sector 197 of reserve: stale (4)
action 408, disk1, sector 198 of reserve: stale (3)
action 408, disk1, sector 199 of reserve: stale (2)
action 408, disk1, sector 200 of reserve: stale (4)
action 408, disk1, sector 201 of reserve: stale
action 408, disk1, sector 203 of reserve: stale (3)
action 408, disk1, sector 204 of reserve: stale (4)
action 408, disk1, sector 205 of reserve: stale (2)
action 408, disk1, sector 206 of reserve: stale (4)
action 408, disk1, sector 209 of reserve: stale (4)
action 408, disk1, sector 210 of reserve: stale (2)
action 408, disk1, sector 211 of reserve: stale (2)
action 408, disk1, sector 212 of reserve: garbage
action 408, disk1, garbage in sector 212 of reserve: pattern 30192
action 408, disk1, sector 213 of reserve: stale (3)
action 408, disk1, sector 214 of reserve: garbage
action 408, disk1, garbage in sector 214 of reserve: pattern 18550
action 408, disk1, sector 215 of reserve: stale (3)
action 408, disk1, sector 216 of reserve: stale (3)
action 408, disk1, sector 217 of reserve: garbage
action 408, disk1, garbage in sector 217 of reserve: pattern 36374
action 408, disk1, sector 219 of reserve: stale (3)
action 408, disk1, sector 220 of reserve: stale (2)
action 408, disk1, sector 221 of reserve: stale
action 408, disk1, sector 222 of reserve: stale (3)
action 408, disk1, sector 223 of reserve: stale (3)
action 408, disk1, sector 224 of reserve: stale (4)
action 408, disk1, sector 225 of reserve: stale (3)
action 408, disk1, sector 226 of reserve: stale (4)
action 408, disk1, sector 227 of reserve: stale (4)
action 408, disk1, sector 228 of reserve: stale (3)
action 408, disk1, sector 230 of reserve: stale (4)
action 408, disk1, sector 231 of reserve: stale
action 408, disk1, sector 233 of reserve: stale (2)
action 408, disk1, sector 234 of reserve: stale
action 408, disk1, sector 235 of reserve: stale (2)
action 408, disk1, sector 236 of reserve: stale
action 408, disk1, sector 238 of reserve: stale (3)
action 408, disk1, sector 239 of reserve: stale (4)
action 408, disk1, sector 240 of reserve: garbage
action 408, disk1, garbage in sector 240 of reserve: pattern 6809
action 408, disk1, sector 241 of reserve: garbage
action 408, disk1, garbage in sector 241 of reserve: pattern 41845
action 408, disk1, sector 242 of reserve: stale (4)
action 408, disk1, sector 243 of reserve: stale (3)
action 408, disk1, sector 245 of reserve: stale (4)
action 408, disk1, sector 246 of reserve: garbage
action 408, disk1, garbage in sector 246 of reserve: pattern 40598
action 408, disk1, sector 247 of reserve: stale
action 408, disk1, sector 248 of reserve: stale
action 408, disk1, sector 251 of reserve: stale (3)
action 408, disk1, sector 252 of reserve: garbage
action 408, disk1, garbage in sector 252 of reserve: pattern 31889
action 408, disk1, sector 254 of reserve: stale (3)
action 408, disk1, sector 255 of reserve: stale (2)
action 408, disk1, sector 256 of reserve: stale
action 408, disk1, sector 257 of reserve: stale (2)
action 408, disk1, sector 258 of reserve: garbage
action 408, disk1, garbage in sector 258 of reserve: pattern 17495
action 408, disk1, sector 259 of reserve: stale (3)
action 408, disk1, sector 260 of reserve: stale (3)
action 408, disk1, sector 261 of reserve: garbage
action 408, disk1, garbage in sector 261 of reserve: pattern 53419
action 408, disk1, sector 262 of reserve: stale (2)
action 408, disk1, sector 263 of reserve: garbage
action 408, disk1, garbage in sector 263 of reserve: pattern 1469
action 408, disk1, sector 264 of reserve: stale (4)
action 408, disk1, sector 265 of reserve: stale (4)
action 408, disk1, sector 266 of reserve: stale
action 408, disk1, sector 267 of reserve: stale (2)
action 408, disk1, sector 268 of reserve: stale
action 408, disk1, sector 269 of reserve: garbage
action 408, disk1, garbage in sector 269 of reserve: pattern 20684
action 408, disk1, sector 271 of reserve: stale (3)
action 408, disk1, sector 272 of reserve: stale (3)
action 408, disk1, sector 273 of reserve: stale (2)
action 408, disk1, sector 275 of reserve: stale (3)
action 408, disk1, sector 276 of reserve: stale (3)
action 408, disk1, sector 277 of reserve: garbage
action 408, disk1, garbage in sector 277 of reserve: pattern 58301
action 408, disk1, sector 280 of reserve: garbage
action 408, disk1, garbage in sector 280 of reserve: pattern 25762
action 408, disk1, sector 281 of reserve: stale (3)
action 408, disk1, sector 282 of reserve: stale (2)
action 408, disk1, sector 283 of reserve: garbage
action 408, disk1, garbage in sector 283 of reserve: pattern 56838
action 408, disk1, sector 284 of reserve: stale
action 408, disk1, sector 285 of reserve: stale (2)
action 408, disk1, sector 286 of reserve: stale (3)
action 408, disk1, sector 287 of reserve: stale (3)
action 408, disk1, sector 288 of reserve: garbage
action 408, disk1, garbage in sector 288 of reserve: pattern 4535
action 408, disk1, sector 290 of reserve: stale (2)
action 408, disk1, sector 291 of reserve: stale (3)
action 408, disk1, sector 293 of reserve: stale (4)
action 408, disk1, sector 295 of reserve: stale (3)
action 408, disk1, sector 296 of reserve: stale
action 408, disk1, sector 297 of reserve: stale (2)
action 408, disk1, sector 298 of reserve: stale
action 408, disk1, sector 299 of reserve: garbage
action 408, disk1, garbage in sector 299 of reserve: pattern 35531
action 408, disk1, sector 300 of reserve: stale (2)
action 408, disk1, sector 301 of reserve: stale (4)
action 408, disk1, sector 302 of reserve: stale
action 408, disk1, sector 304 of reserve: stale (3)
action 408, disk1, sector 305 of reserve: stale (3)
action 408, disk1, sector 306 of reserve: garbage
action 408, disk1, garbage in sector 306 of reserve: pattern 28782
action 408, disk1, sector 307 of reserve: stale
action 408, disk1, sector 308 of reserve: garbage
action 408, disk1, garbage in sector 308 of reserve: pattern 10171
action 408, disk1, sector 309 of reserve: stale (4)
action 408, disk1, sector 310 of reserve: stale (4)
action 408, disk1, sector 311 of reserve: stale (3)
action 408, disk1, sector 313 of reserve: garbage
action 408, disk1, garbage in sector 313 of reserve: pattern 41359
action 408, disk1, sector 314 of reserve: stale (2)
action 408, disk1, sector 315 of reserve: stale (2)
action 408, disk1, sector 316 of reserve: stale (2)
action 408, disk1, sector 318 of reserve: stale (4)
action 408, disk1, sector 319 of reserve: stale
action 408, disk1, sector 320 of reserve: stale
action 408, disk1, sector 321 of reserve: garbage
action 408, disk1, garbage in sector 321 of reserve: pattern 54297
action 408, disk1, sector 322 of reserve: stale (3)
action 408, disk1, sector 323 of reserve: stale (4)
action 408, disk1, sector 324 of reserve: garbage
action 408, disk1, garbage in sector 324 of reserve: pattern 60826
action 408, disk1, sector 325 of reserve: garbage
action 408, disk1, garbage in sector 325 of reserve: pattern 43800
action 408, disk1, sector 326 of reserve: garbage
action 408, disk1, garbage in sector 326 of reserve: pattern 11322
action 408, disk1, sector 327 of reserve: garbage
action 408, disk1, garbage in sector 327 of reserve: pattern 42575
action 408, disk1, sector 328 of reserve: stale (2)
action 408, disk1, sector 329 of reserve: stale (2)
action 408, disk1, sector 330 of reserve: stale (4)
action 408, disk1, sector 331 of reserve: stale (2)
action 408, disk1, sector 332 of reserve: stale (4)
action 408, disk1, sector 333 of reserve: stale (4)
action 408, disk1, sector 334 of reserve: stale (2)
action 408, disk1, sector 336 of reserve: stale (3)
action 408, disk1, sector 337 of reserve: stale (3)
action 408, disk1, sector 339 of reserve: garbage
action 408, disk1, garbage in sector 339 of reserve: pattern 49826
action 408, disk1, sector 340 of reserve: stale (2)
action 408, disk1, sector 341 of reserve: stale (4)
action 408, disk1, sector 342 of reserve: stale (4)
action 408, disk1, sector 343 of reserve: stale (4)
action 408, disk1, sector 344 of reserve: stale (3)
action 408, disk1, sector 347 of reserve: garbage
action 408, disk1, garbage in sector 347 of reserve: pattern 41231
action 408, disk1, sector 348 of reserve: stale
action 408, disk1, sector 350 of reserve: stale
action 408, disk1, sector 351 of reserve: stale (4)
action 408, disk1, sector 352 of reserve: stale (2)
action 408, disk1, sector 353 of reserve: stale
action 408, disk1, sector 354 of reserve: garbage
action 408, disk1, garbage in sector 354 of reserve: pattern 40253
action 408, disk1, sector 356 of reserve: stale
action 408, disk1, sector 357 of reserve: stale (3)
action 408, disk1, sector 358 of reserve: stale (2)
action 408, disk1, sector 359 of reserve: stale
action 408, disk1, sector 360 of reserve: stale (4)
action 408, disk1, sector 361 of reserve: stale
action 408, disk1, sector 362 of reserve: stale (3)
action 408, disk1, sector 363 of reserve: garbage
action 408, disk1, garbage in sector 363 of reserve: pattern 30716
action 408, disk1, sector 364 of reserve: garbage
action 408, disk1, garbage in sector 364 of reserve: pattern 49027
action 408, disk1, sector 367 of reserve: stale (2)
action 408, disk1, sector 368 of reserve: garbage
action 408, disk1, garbage in sector 368 of reserve: pattern 45542
action 408, disk1, sector 370 of reserve: garbage
action 408, disk1, garbage in sector 370 of reserve: pattern 43273
action 408, disk1, sector 371 of reserve: garbage
action 408, disk1, garbage in sector 371 of reserve: pattern 52268
action 408, disk1, sector 373 of reserve: stale (3)
action 408, disk1, sector 374 of reserve: stale (3)
action 408, disk1, sector 375 of reserve: garbage
action 408, disk1, garbage in sector 375 of reserve: pattern 10851
action 408, disk1, sector 377 of reserve: stale
action 408, disk1, sector 378 of reserve: stale
action 408, disk1, sector 379 of reserve: stale (2)
action 408, disk1, sector 380 of reserve: stale (3)
action 408, disk1, sector 381 of reserve: stale (2)
action 408, disk1, sector 382 of reserve: garbage
action 408, disk1, garbage in sector 382 of reserve: pattern 27222
action 408, disk1, sector 383 of reserve: garbage
action 408, disk1, garbage in sector 383 of reserve: pattern 3997
action 408, disk1, sector 384 of reserve: stale (4)
action 408, disk1, sector 385 of reserve: stale (4)
action 408, disk1, sector 386 of reserve: garbage
action 408, disk1, garbage in sector 386 of reserve: pattern 9906
action 408, disk1, sector 387 of reserve: stale (3)
action 408, disk1, sector 388 of reserve: stale (4)
action 408, disk1, sector 389 of reserve: stale (4)
action 408, disk1, sector 390 of reserve: stale
action 408, disk1, sector 391 of reserve: stale (3)
action 408, disk1, sector 392 of reserve: stale (4)
action 408, disk1, sector 393 of reserve: stale (4)
action 408, disk1, sector 394 of reserve: stale (2)
action 408, disk1, sector 395 of reserve: stale (2)
action 408, disk1, sector 396 of reserve: stale (2)
action 408, disk1, sector 397 of reserve: stale (3)
action 408, disk1, sector 398 of reserve: stale
action 408, disk1, sector 399 of reserve: stale
action 408, disk1, sector 400 of reserve: stale
action 408, disk1, sector 401 of reserve: stale (2)
action 408, disk1, sector 402 of reserve: stale (2)
action 408, disk1, sector 403 of reserve: stale (3)
action 408, disk1, sector 405 of reserve: stale
action 408, disk1, sector 406 of reserve: stale (4)
action 408, disk1, sector 407 of reserve: garbage
action 408, disk1, garbage in sector 407 of reserve: pattern 53448
action 408, disk1, sector 408 of reserve: stale (3)
action 408, disk1, sector 410 of reserve: stale (2)
action 408, disk1, sector 411 of reserve: stale (4)
action 408, disk1, sector 412 of reserve: stale
action 408, disk1, sector 413 of reserve: garbage
action 408, disk1, garbage in sector 413 of reserve: pattern 7277
action 408, disk1, sector 414 of reserve: stale (4)
action 408, disk1, sector 417 of reserve: stale (2)
action 408, disk1, sector 418 of reserve: stale (2)
action 408, disk1, sector 419 of reserve: stale
action 408, disk1, sector 420 of reserve: stale (3)
action 408, disk1, sector 421 of reserve: stale (2)
action 408, disk1, sector 423 of reserve: garbage
action 408, disk1, garbage in sector 423 of reserve: pattern 31587
action 408, disk1, sector 425 of reserve: stale (3)
action 408, disk1, sector 426 of reserve: stale (3)
action 408, disk1, sector 427 of reserve: stale (4)
action 408, disk1, sector 428 of reserve: garbage
action 408, disk1, garbage in sector 428 of reserve: pattern 52441
action 408, disk1, sector 429 of reserve: garbage
action 408, disk1, garbage in sector 429 of reserve: pattern 56308
action 408, disk1, sector 430 of reserve: garbage
action 408, disk1, garbage in sector 430 of reserve: pattern 6886
action 408, disk1, sector 431 of reserve: stale (3)
action 408, disk1, sector 432 of reserve: stale (4)
action 408, disk1, sector 433 of reserve: stale
action 408, disk1, sector 434 of reserve: stale (3)
action 408, disk1, sector 435 of reserve: stale (2)
action 408, disk1, sector 436 of reserve: stale
action 408, disk1, sector 438 of reserve: stale (4)
action 408, disk1, sector 440 of reserve: stale (3)
action 408, disk1, sector 441 of reserve: stale
action 408, disk1, sector 442 of reserve: stale (4)
action 408, disk1, sector 443 of reserve: stale (2)
action 408, disk1, sector 444 of reserve: stale
action 408, disk1, sector 445 of reserve: stale (4)
action 408, disk1, sector 447 of reserve: garbage
action 408, disk1, garbage in sector 447 of reserve: pattern 65039
action 408, disk1, sector 448 of reserve: stale (4)
action 408, disk1, sector 450 of reserve: stale (2)
action 408, disk1, sector 453 of reserve: stale (2)
action 408, disk1, sector 454 of reserve: stale (4)
action 408, disk1, sector 455 of reserve: garbage
action 408, disk1, garbage in sector 455 of reserve: pattern 20295
action 408, disk1, sector 456 of reserve: stale (3)
action 408, disk1, sector 457 of reserve: stale (3)
action 408, disk1, sector 458 of reserve: garbage
action 408, disk1, garbage in sector 458 of reserve: pattern 56371
action 408, disk1, sector 459 of reserve: stale (3)
action 408, disk1, sector 460 of reserve: stale (2)
action 408, disk1, sector 461 of reserve: stale (4)
action 408, disk1, sector 462 of reserve: stale
action 408, disk1, sector 463 of reserve: stale (4)
action 408, disk1, sector 464 of reserve: stale
action 408, disk1, length of topics/__kafka_commits/log/00000000000000000101.index: 1 back from the newest
action 408, disk1, length of topics/__kafka_commits/log/00000000000000000105.index #2: 87 back from the newest
action 408, disk1, length of topics/__kafka_commits/log/00000000000000000112.index: 1 back from the newest
action 408, disk1, length of topics/__kafka_commits/log/00000000000000000115.index #2: 16 back from the newest
action 408, disk1, dirty sectors of topics/__kafka_commits/log/00000000000000000115.index: each by itself
action 408, disk1, sector 0 of topics/__kafka_commits/log/00000000000000000115.index: stale (4)
action 408, disk1, length of topics/__kafka_commits/log/00000000000000000118.index #2: 121 back from the newest
action 408, disk1, dirty sectors of topics/__kafka_commits/log/00000000000000000118.index: each by itself
action 408, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 408, disk1, length of topics/orders/log/00000000000000000250.index #2: 122 back from the newest
action 408, disk1, dirty sectors of topics/orders/log/00000000000000000250.index: each by itself
action 408, disk1, sector 0 of topics/orders/log/00000000000000000250.index: old
action 408, disk1, length of topics/orders/log/00000000000000000253.index #2: 64 back from the newest
action 408, disk1, length of topics/orders/log/00000000000000000256.index #2: 97 back from the newest
action 408, disk1, length of topics/orders/log/00000000000000000259.index #2: 49 back from the newest
action 408, disk1, dirty sectors of topics/orders/log/00000000000000000259.index: each by itself
action 408, disk1, sector 0 of topics/orders/log/00000000000000000259.index: stale (3)
action 408, disk1, length of topics/orders/log/00000000000000000262.index: 1 back from the newest
action 408, disk1, length of topics/orders/log/00000000000000000265.index #2: 46 back from the newest
action 408, disk1, dirty sectors of topics/orders/log/00000000000000000265.index: each by itself
action 408, disk1, sector 0 of topics/orders/log/00000000000000000265.index: stale (3)
action 408, disk1, length of topics/orders/log/00000000000000000268.index #2: 79 back from the newest
action 408, disk1, dirty sectors of topics/orders/log/00000000000000000268.index: each by itself
action 408, disk1, sector 0 of topics/orders/log/00000000000000000268.index: garbage
action 408, disk1, garbage in sector 0 of topics/orders/log/00000000000000000268.index: pattern 21351
action 408, disk1, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 408, disk1, sector 0 of topics/orders/queues/by%20key/watermark: garbage
action 408, disk1, garbage in sector 0 of topics/orders/queues/by%20key/watermark: pattern 41241
action 408, disk1, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log #2: 32 back from the newest
action 408, disk1, dirty sectors of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: each by itself
action 408, disk1, sector 1 of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: stale (3)
action 408, disk1, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
action 408, disk1, sector 0 of topics/race%3Afrance/queues/by%20key/watermark: stale (2)
action 408, disk1, length of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log #2: 4 back from the newest
action 408, disk1, dirty sectors of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log: each by itself
action 408, disk1, length of topics/race%3Afrance/queues/stream/log/00000000000000000000.log #2: 18 back from the newest
action 408, disk1, dirty sectors of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: each by itself
action 408, disk1, sector 6 of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: stale (3)
action 408, disk2, 2 unforced operations on names: each by itself
action 408, disk2, length of reserve: 1 back from the newest
action 408, disk2, length of topics/__kafka_commits/log/00000000000000000101.index: 1 back from the newest
action 408, disk2, length of topics/__kafka_commits/log/00000000000000000105.index #2: 160 back from the newest
action 408, disk2, length of topics/__kafka_commits/log/00000000000000000112.index: 1 back from the newest
action 408, disk2, length of topics/__kafka_commits/log/00000000000000000115.index #2: 52 back from the newest
action 408, disk2, dirty sectors of topics/__kafka_commits/log/00000000000000000115.index: each by itself
action 408, disk2, sector 0 of topics/__kafka_commits/log/00000000000000000115.index: stale (2)
action 408, disk2, length of topics/__kafka_commits/log/00000000000000000118.index: 1 back from the newest
action 408, disk2, length of topics/orders/log/00000000000000000250.index: 1 back from the newest
action 408, disk2, length of topics/orders/log/00000000000000000253.index #2: 104 back from the newest
action 408, disk2, length of topics/orders/log/00000000000000000256.index #2: 109 back from the newest
action 408, disk2, dirty sectors of topics/orders/log/00000000000000000256.index: each by itself
action 408, disk2, sector 0 of topics/orders/log/00000000000000000256.index: garbage
action 408, disk2, garbage in sector 0 of topics/orders/log/00000000000000000256.index: pattern 54836
action 408, disk2, length of topics/orders/log/00000000000000000259.index #2: 110 back from the newest
action 408, disk2, length of topics/orders/log/00000000000000000262.index: 1 back from the newest
action 408, disk2, length of topics/orders/log/00000000000000000265.index #2: 107 back from the newest
action 408, disk2, dirty sectors of topics/orders/log/00000000000000000265.index: each by itself
action 408, disk2, sector 0 of topics/orders/log/00000000000000000265.index: stale (4)
action 408, disk2, length of topics/orders/log/00000000000000000268.index #2: 57 back from the newest
action 408, disk2, length of topics/orders/log/00000000000000000272.index #2: 11 back from the newest
action 408, disk2, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 408, disk2, sector 0 of topics/orders/queues/by%20key/watermark: zero
action 408, disk2, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log #2: 110 back from the newest
action 408, disk2, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
action 408, disk2, sector 0 of topics/race%3Afrance/queues/by%20key/watermark: old
action 408, disk2, length of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log #2: 37 back from the newest
action 408, disk2, dirty sectors of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log: each by itself
action 408, disk2, sector 6 of topics/race%3Afrance/queues/jobs/log/00000000000000000019.log: stale (4)
action 408, disk2, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 408, disk2, sector 0 of topics/race%3Afrance/queues/jobs/watermark: old
action 408, disk2, length of topics/race%3Afrance/queues/stream/log/00000000000000000000.log #2: 29 back from the newest
action 408, disk2, dirty sectors of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: each by itself
action 408, disk2, sector 6 of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: garbage
action 408, disk2, garbage in sector 6 of topics/race%3Afrance/queues/stream/log/00000000000000000000.log: pattern 27203
action 408, start 1, disk0: is lost
action 409, request: work on jobs
action 409, client: line-2
action 409, step: cancel
action 409, wait ms: 3
action 409, order of effects: 2
action 409, pause: PrimaryOnly
action 410, request: consume with an epoch
action 410, client: kafka-2
action 410, step: old epoch
action 410, requires stable offsets: yes
action 410, order of effects: 2
action 410, pause: PrimaryOnly
action 411, incident: power loss
action 411, disk0, the data directory itself: lost
action 411, disk1, length of ballast: 1 back from the newest
action 411, disk1, length of reserve #2: 28065 back from the newest
action 411, disk1, dirty sectors of reserve: all old
action 411, disk1, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 411, disk1, sector 0 of topics/orders/queues/stream/watermark: stale (3)
action 411, disk1, dirty sectors of topics/orders/watermark: each by itself
action 411, disk1, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 411, disk1, sector 0 of topics/race%3Afrance/queues/jobs/watermark: old
action 411, disk1, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 411, disk1, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: stale (4)
action 411, start 1, at one of the rarest effects: Some(PowerLoss)
action 411, start 1, after so many: 2
action 412, request: consume with an epoch
action 412, client: kafka-2
action 412, step: wrong epoch
action 412, also packed topics: yes
action 412, one topic: yes
action 412, topic: 1
action 412, assignor: Some(uniform)
action 412, order of effects: 3
action 412, pause: PrimaryOnly
action 413, request: consume with an epoch
action 413, client: kafka-2
action 413, step: keeps its partitions
action 413, order of effects: 3
action 413, pause: PrimaryOnly
action 414, request: work on jobs
action 414, client: redis-2
action 414, queue: ByKey
action 414, most: 1
action 414, order of effects: 3
action 414, pause: PrimaryOnly
action 415, request: work on jobs
action 415, client: topics-1
action 415, queue: ByKey
action 415, step: fail
action 415, topic: 1
action 415, partition: 1
action 415, most: 3
action 415, wait ms: 3
action 415, order of effects: 2
action 415, pause: PrimaryOnly
action 416, request: transact in Kafka
action 416, messages: 4
action 416, key: foobar
action 416, tombstone: yes
action 416, key #2: 21
action 416, tombstone #2: yes
action 416, key #3: abc
action 416, bytes: 200
action 416, bytes #2: 30
action 416, delay ms #2: 1500
action 416, order of effects: 4
action 416, pause: PrimaryOnly
action 417, request: work on jobs
action 417, client: topics-1
action 417, step: cancel
action 417, topic: 1
action 417, partition: 1
action 417, from the end: 2
action 417, order of effects: 4
action 417, pause: PrimaryOnly
action 418, request: work on jobs
action 418, client: redis-1
action 418, most: 3
action 418, wait ms: 3
action 418, order of effects: 1
action 418, pause: PrimaryOnly
action 419, request: work on jobs
action 419, client: line-2
action 419, step: fail
action 419, most: 1
action 419, wait ms: 3
action 419, order of effects: 1
action 419, pause: PrimaryOnly
action 420, request: work on jobs
action 420, client: line-2
action 420, queue: ByKey
action 420, step: fail
action 420, most: 3
action 420, order of effects: 4
action 420, pause: PrimaryOnly
action 421, incident: power loss
action 421, at a later effect: yes
action 421, at: Rename
action 422, request: work on jobs
action 422, client: redis-1
action 422, pause: PrimaryOnly
action 423, request: work on jobs
action 423, client: topics-1
action 423, queue: ByKey
action 423, topic: 1
action 423, partition: 1
action 423, most: 3
action 423, order of effects: 1
action 423, pause: PrimaryOnly
action 424, request: work on jobs
action 424, client: line-2
action 424, pause: PrimaryOnly
action 425, request: work on jobs
action 425, queue: ByKey
action 425, step: fail
action 425, topic: 1
action 425, most: 3
action 425, order of effects: 1
action 425, pause: PrimaryOnly
action 426, request: consume with an epoch
action 427, request: work on jobs
action 427, client: topics-2
action 427, step: retry
action 427, topic: 1
action 427, order of effects: 1
action 427, pause: PrimaryOnly
action 428, request: work on jobs
action 428, client: topics-1
action 428, queue: ByKey
action 428, step: retry
action 428, topic: 1
action 428, partition: 1
action 428, wait ms: 3
action 428, order of effects: 3
action 428, pause: PrimaryOnly
action 429, request: work on jobs
action 429, client: redis-1
action 429, topic: 1
action 429, wait ms: 3
action 429, order of effects: 1
action 429, pause: PrimaryOnly
action 430, request: work on jobs
action 430, queue: ByKey
action 430, step: retry
action 430, order of effects: 3
action 430, pause: PrimaryOnly
action 431, incident: takeover
action 432, request: follow the leader
action 432, client: kafka-2
action 432, order of effects: 1
action 432, pause: PrimaryOnly
action 433, incident: crowd
action 434, incident: takeover
action 435, request: consume with an epoch
action 435, client: kafka-2
action 435, step: keeps its partitions
action 435, order of effects: 4
action 435, pause: PrimaryOnly
action 436, request: work on jobs
action 436, client: topics-1
action 436, queue: ByKey
action 436, step: retry
action 436, topic: 1
action 436, pause: PrimaryOnly
action 437, request: work on jobs
action 437, topic: 1
action 437, partition: 1
action 437, most: 3
action 437, wait ms: 3
action 437, pause: PrimaryOnly
action 438, incident: members go on
action 438, turn 0, step: leave
action 438, turn 1, step: consume
action 438, turn 1, one topic: yes
action 438, turn 1, by pattern: yes
action 438, turn 1, assignor: Some(uniform)
action 438, turn 2, step: bare heartbeat
action 438, turn 3, step: old epoch
action 438, turn 3, requires stable offsets: yes
action 438, turn 4, step: keeps its partitions
action 438, turn 5, step: leave
action 438, turn 5, also packed topics: yes
action 438, turn 5, assignor: Some(uniform)
action 439, request: work on jobs
action 439, client: line-2
action 439, queue: ByKey
action 439, topic: 1
action 439, partition: 1
action 439, most: 1
action 439, wait ms: 3
action 439, order of effects: 1
action 439, pause: PrimaryOnly
action 440, request: work on jobs
action 440, client: line-2
action 440, queue: ByKey
action 440, step: fail
action 440, order of effects: 1
action 440, pause: PrimaryOnly
action 441, request: work on jobs
action 441, queue: ByKey
action 441, step: fail
action 441, most: 1
action 441, order of effects: 3
action 441, pause: PrimaryOnly
action 442, request: work on jobs
action 442, client: line-2
action 442, step: fail
action 442, most: 3
action 442, order of effects: 4
action 442, pause: PrimaryOnly
action 443, request: work
action 443, client: redis-2
action 443, wait ms: 3
action 443, order of effects: 1
action 443, pause: PrimaryOnly
action 444, request: consume with an epoch
action 444, step: consume
action 444, order of effects: 3
action 444, pause: PrimaryOnly
action 445, request: work on jobs
action 445, step: fail
action 445, pause: Effects(2)
action 446, request: work on jobs
action 446, topic: 1
action 446, partition: 1
action 446, most: 3
action 446, order of effects: 1
action 446, pause: PrimaryOnly
action 447, request: work on jobs
action 447, client: redis-1
action 447, queue: ByKey
action 447, order of effects: 4
action 447, pause: WithoutForces
action 448, request: transact in Kafka
action 448, pause: PrimaryOnly
action 449, request: work on jobs
action 449, client: topics-1
action 449, queue: ByKey
action 449, most: 3
action 449, order of effects: 2
action 449, pause: PrimaryOnly
action 450, request: work on jobs
action 450, client: redis-1
action 450, queue: ByKey
action 450, order of effects: 3
action 450, pause: PrimaryOnly
action 451, request: work
action 451, client: redis-1
action 451, step: claim
action 451, topic: 1
action 451, partition: 1
action 451, most: 3
action 451, order of effects: 2
action 451, pause: PrimaryOnly
action 452, request: transact in Kafka
action 453, request: work on jobs
action 453, client: line-2
action 453, step: retry
action 453, topic: 1
action 453, pause: PrimaryOnly
action 454, request: transact in Kafka
action 454, client: kafka-2
action 454, bytes: 200
action 454, delay ms: 1500
action 454, pause: PrimaryOnly
action 455, incident: a read during a commit
action 455, messages: 2
action 455, codec: zstd
action 455, more messages: 2
action 455, key: rare
action 455, key #3: 21
action 455, tombstone #2: yes
action 455, key #4: abc
action 455, tombstone #3: yes
action 455, step #2: abort
action 455, step #3: offset
action 455, step #4: offset
action 455, topic #3: 1
action 455, offset: middle
action 455, topic #4: 1
action 455, codec #2: snappy
action 455, key #5: 21
action 455, bytes #3: 30
action 455, producer #8: restarts
action 455, key #6: 21
action 455, tombstone #5: yes
action 456, request: work on jobs
action 456, client: topics-2
action 456, step: fail
action 456, pause: PrimaryOnly
action 457, request: publish
action 457, client: kafka-3
action 457, topic: 1
action 457, key: foobar
action 457, tombstone: yes
action 457, replicated: yes
action 457, order of effects: 1
action 457, pause: PrimaryOnly
action 458, request: work on jobs
action 458, client: redis-1
action 458, queue: ByKey
action 458, topic: 1
action 458, pause: PrimaryOnly
action 459, request: work on jobs
action 459, client: topics-1
action 459, queue: ByKey
action 459, step: fail
action 459, replicated: yes
action 459, order of effects: 4
action 459, pause: PrimaryOnly
action 460, request: work on jobs
action 460, client: topics-1
action 460, most: 1
action 460, lease ms: 20
action 460, order of effects: 3
action 460, pause: PrimaryOnly
action 461, request: consume with an epoch
action 461, client: kafka-3
action 462, request: transact in Kafka
action 462, client: kafka-3
action 462, order of effects: 4
action 462, pause: PrimaryOnly
action 463, incident: a read during a commit
action 463, codec: snappy
action 463, key: abc
action 463, bytes: 30
action 464, request: publish
action 464, client: topics-1
action 464, topic: 1
action 464, messages: 2
action 464, bytes: 30
action 464, delay ms: 100
action 464, key #2: 21
action 464, tombstone: yes
action 464, replicated: yes
action 464, pause: PrimaryOnly
action 465, request: work
action 465, most: 3
action 465, pause: WithoutForces
action 466, incident: a job stays behind
action 467, request: work on jobs
action 467, client: topics-1
action 467, step: retry
action 467, wait ms: 3
action 467, order of effects: 4
action 467, pause: PrimaryOnly
action 468, incident: takeover
action 468, luck with the store: 46
action 468, write in progress to topics/.commit/watermark at 0: 24 bytes done
action 468, write in progress to topics/.commit/watermark at 0 #2: 24 bytes done
action 469, request: publish
action 469, bytes: 200
action 469, replicated: yes
action 469, order of effects: 4
action 469, pause: PrimaryOnly
action 470, incident: broken copy
action 470, copy: 1
action 470, how: hangs for forces
action 471, request: work on jobs
action 471, client: redis-2
action 471, most: 3
action 471, wait ms: 3
action 471, order of effects: 1
action 471, pause: PrimaryOnly
action 472, incident: members go on
action 472, turns: 12
action 472, turn 0, step: consume
action 472, turn 1, step: keeps its partitions
action 472, turn 2, step: wrong epoch
action 472, turn 3, step: leave
action 472, turn 5, step: keeps its partitions
action 472, turn 6, step: consume
action 472, turn 6, requires stable offsets: yes
action 472, turn 7, step: old epoch
action 472, turn 7, requires stable offsets: yes
action 472, turn 8, step: consume
action 472, turn 8, by pattern: yes
action 472, turn 8, assignor: Some(range)
action 472, turn 9, step: keeps its partitions
action 473, request: work on jobs
action 473, client: topics-2
action 473, queue: ByKey
action 473, step: fail
action 473, topic: 1
action 473, partition: 1
action 473, most: 3
action 473, wait ms: 3
action 473, order of effects: 4
action 473, pause: PrimaryOnly
action 474, request: work on jobs
action 474, client: redis-1
action 474, most: 3
action 474, wait ms: 3
action 474, order of effects: 3
action 474, pause: PrimaryOnly
action 475, request: consume with an epoch
action 475, client: kafka-2
action 475, step: subscribe
action 475, order of effects: 1
action 475, pause: PrimaryOnly
action 476, request: work on jobs
action 476, client: redis-2
action 476, queue: ByKey
action 476, topic: 1
action 476, partition: 1
action 476, most: 1
action 477, incident: takeover
action 478, request: work on jobs
action 478, step: configure
action 478, order of effects: 2
action 478, pause: PrimaryOnly
action 479, request: consume with an epoch
action 479, step: keeps its partitions
action 479, pause: Effects(5)
action 480, request: work on jobs
action 480, client: redis-1
action 480, queue: ByKey
action 480, topic: 1
action 480, partition: 1
action 480, order of effects: 2
action 480, pause: PrimaryOnly
action 481, request: work on jobs
action 481, client: topics-2
action 481, queue: ByKey
action 481, replicated: yes
action 481, order of effects: 4
action 481, pause: PrimaryOnly
action 482, request: work on jobs
action 482, client: line-2
action 482, step: reserve
action 482, topic: 1
action 482, partition: 1
action 482, most: 3
action 482, order of effects: 3
action 483, incident: a group runs ahead
action 483, log: 1
action 484, request: work on jobs
action 484, client: topics-1
action 484, topic: 1
action 484, partition: 1
action 484, most: 1
action 484, lease ms: 20
action 484, order of effects: 1
action 484, pause: PrimaryOnly
action 485, request: work on jobs
action 485, client: redis-2
action 485, queue: ByKey
action 485, order of effects: 2
action 485, pause: PrimaryOnly
action 486, request: work on jobs
action 486, client: topics-1
action 486, queue: ByKey
action 486, step: retry
action 486, order of effects: 1
action 486, pause: PrimaryOnly
action 487, request: consume with an epoch
action 487, step: subscribe
action 487, by pattern: yes
action 487, assignor: Some(uniform)
action 487, order of effects: 2
action 487, pause: PrimaryOnly
action 488, request: work on jobs
action 488, client: redis-1
action 488, order of effects: 1
action 488, pause: PrimaryOnly
action 489, request: work on jobs
action 489, client: redis-1
action 489, topic: 1
action 489, partition: 1
action 489, most: 1
action 489, wait ms: 3
action 489, order of effects: 1
action 489, pause: PrimaryOnly
action 490, incident: members go on
action 490, turn 0, step: consume
action 490, turn 1, step: old epoch
action 490, turn 2, step: consume
action 490, turn 4, step: old epoch
action 490, turn 4, most: 3
action 490, turn 5, step: wrong epoch
action 491, incident: mend copies
action 492, request: work on jobs
action 492, step: fail
action 492, topic: 1
action 492, most: 1
action 492, wait ms: 3
action 492, order of effects: 4
action 492, pause: PrimaryOnly
action 493, incident: a producer goes on
action 493, client: 2
action 493, step: commit
action 494, request: work on jobs
action 494, client: redis-1
action 494, queue: ByKey
action 494, order of effects: 1
action 494, pause: PrimaryOnly
action 495, request: work on jobs
action 495, client: topics-2
action 495, step: fail
action 495, topic: 1
action 495, partition: 1
action 495, most: 3
action 495, order of effects: 3
action 495, pause: PrimaryOnly
action 496, request: work on jobs
action 496, client: redis-1
action 496, lease ms: 20
action 496, order of effects: 2
action 496, pause: PrimaryOnly
action 497, request: work on jobs
action 497, client: line-2
action 497, step: retry
action 497, order of effects: 1
action 497, pause: PrimaryOnly
action 498, request: work on jobs
action 498, client: topics-2
action 498, queue: ByKey
action 498, topic: 1
action 498, lease ms: 20
action 498, order of effects: 2
action 498, pause: PrimaryOnly
action 499, request: work on jobs
action 499, client: topics-1
action 499, topic: 1
action 499, partition: 1
action 499, most: 3
action 499, wait ms: 3
action 499, pause: PrimaryOnly
action 500, request: work on jobs
action 500, client: redis-1
action 500, queue: ByKey
action 500, most: 3
action 500, pause: PrimaryOnly
action 501, request: work on jobs
action 501, client: line-2
action 501, queue: ByKey
action 501, step: retry
action 501, order of effects: 2
action 501, pause: PrimaryOnly
action 502, request: work on jobs
action 502, client: topics-2
action 502, queue: ByKey
action 502, step: fail
action 502, order of effects: 4
action 502, pause: PrimaryOnly
action 503, request: work on jobs
action 503, client: topics-1
action 503, queue: ByKey
action 503, most: 3
action 503, wait ms: 3
action 503, order of effects: 4
action 503, pause: PrimaryOnly
action 504, request: work on jobs
action 504, client: redis-1
action 504, queue: ByKey
action 504, order of effects: 3
action 504, pause: PrimaryOnly
action 505, request: work on jobs
action 505, client: redis-1
action 505, queue: ByKey
action 505, most: 1
action 505, lease ms: 20
action 505, pause: PrimaryOnly
action 506, request: work on jobs
action 506, client: redis-1
action 506, order of effects: 1
action 506, pause: PrimaryOnly
action 507, request: work on jobs
action 507, step: reserve
action 507, lease ms: 20
action 507, pause: PrimaryOnly
action 508, request: work on jobs
action 508, client: line-2
action 508, pause: PrimaryOnly
action 509, request: work on jobs
action 509, client: topics-2
action 509, queue: ByKey
action 509, step: cancel
action 509, wait ms: 3
action 509, order of effects: 3
action 509, pause: PrimaryOnly
action 510, request: work on jobs
action 510, queue: ByKey
action 510, step: fail
action 510, topic: 1
action 510, order of effects: 3
action 510, pause: PrimaryOnly
action 511, request: work on jobs
action 511, client: topics-1
action 511, step: fail
action 511, most: 1
action 511, order of effects: 1
action 511, pause: PrimaryOnly
action 512, request: work on jobs
action 512, client: topics-2
action 512, queue: ByKey
action 512, replicated: yes
action 512, order of effects: 4
action 512, pause: PrimaryOnly
action 513, incident: a read during a commit
action 513, messages: 4
action 513, codec: zstd
action 513, delay ms #2: 1500
action 513, key #3: foobar
action 513, delay ms #3: 5
action 513, key #4: abc
action 513, tombstone #2: yes
action 514, request: work on jobs
action 514, step: retry
action 514, topic: 1
action 514, partition: 1
action 514, order of effects: 1
action 514, pause: PrimaryOnly
action 515, request: work on jobs
action 515, client: redis-2
action 515, queue: ByKey
action 515, step: reserve
action 515, most: 1
action 515, order of effects: 3
action 515, pause: PrimaryOnly
action 516, request: consume with an epoch
action 516, step: consume
action 517, request: transact in Kafka
action 517, client: kafka-3
action 517, key: abc
action 517, tombstone: yes
action 517, order of effects: 3
action 517, pause: PrimaryOnly
action 518, request: work on jobs
action 518, client: topics-1
action 518, queue: ByKey
action 518, order of effects: 1
action 518, pause: PrimaryOnly
action 519, request: work on jobs
action 519, client: line-2
action 519, queue: ByKey
action 519, step: cancel
action 519, from the end: 2
action 519, order of effects: 3
action 519, pause: PrimaryOnly
action 520, request: work on jobs
action 520, client: redis-1
action 520, queue: ByKey
action 520, order of effects: 2
action 521, incident: a job stays behind
action 522, request: work on jobs
action 522, client: redis-1
action 522, queue: ByKey
action 522, topic: 1
action 522, most: 3
action 522, order of effects: 4
action 522, pause: PrimaryOnly
action 523, request: work on jobs
action 523, step: cancel
action 523, from the end: 5
action 523, order of effects: 2
action 523, pause: PrimaryOnly
action 524, request: work on jobs
action 524, client: redis-1
action 524, step: claim
action 524, topic: 1
action 524, most: 3
action 524, order of effects: 1
action 524, pause: PrimaryOnly
action 525, request: work on jobs
action 525, client: redis-1
action 525, pause: PrimaryOnly
action 526, request: work on jobs
action 526, step: fail
action 526, delay ms: 3000
action 526, replicated: yes
action 526, order of effects: 1
action 526, pause: PrimaryOnly
action 527, request: work
action 527, client: redis-1
action 527, topic: 1
action 527, partition: 1
action 527, wait ms: 3
action 527, order of effects: 2
action 527, pause: Effects(2)
action 528, request: publish
action 528, client: kafka-3
action 528, topic: 1
action 528, codec: zstd
action 528, key: abc
action 528, order of effects: 4
action 528, pause: PrimaryOnly
action 529, request: work on jobs
action 529, client: redis-1
action 529, order of effects: 4
action 529, pause: PrimaryOnly
action 530, request: consume with an epoch
action 530, order of effects: 1
action 530, pause: PrimaryOnly
action 531, incident: power loss
action 531, at a later effect: yes
action 531, at a tender spot: yes
action 531, spot: (Write, .log)
action 531, after so many: 1
action 532, request: work on jobs
action 532, client: topics-1
action 532, queue: ByKey
action 532, step: reserve
action 532, most: 3
action 532, order of effects: 2
action 532, pause: PrimaryOnly
action 533, request: work on jobs
action 533, client: redis-1
action 533, queue: ByKey
action 533, pause: PrimaryOnly
action 531, write in progress to topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log at 2560: 83 bytes done
action 531, write in progress to topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log at 2560 #2: 42 bytes done
action 531, disk0, length of ballast: 1 back from the newest
action 531, disk0, length of reserve: 1 back from the newest
action 531, disk0, dirty sectors of topics/.commit/watermark: each by itself
action 531, disk0, sector 0 of topics/.commit/watermark: garbage
action 531, disk0, garbage in sector 0 of topics/.commit/watermark: pattern 13642
action 531, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 531, disk0, sector 0 of topics/__kafka_commits/watermark: zero
action 531, disk0, length of topics/orders/log/00000000000000000285.index #2: 73 back from the newest
action 531, disk0, length of topics/orders/log/00000000000000000310.index #2: 72 back from the newest
action 531, disk0, dirty sectors of topics/orders/log/00000000000000000310.index: each by itself
action 531, disk0, sector 0 of topics/orders/log/00000000000000000310.index: stale (3)
action 531, disk0, length of topics/orders/log/00000000000000000315.index: 1 back from the newest
action 531, disk0, length of topics/orders/log/00000000000000000324.index #2: 188 back from the newest
action 531, disk0, dirty sectors of topics/orders/log/00000000000000000324.index: each by itself
action 531, disk0, length of topics/orders/log/00000000000000000330.index #2: 75 back from the newest
action 531, disk0, dirty sectors of topics/orders/log/00000000000000000330.index: each by itself
action 531, disk0, sector 0 of topics/orders/log/00000000000000000330.index: stale
action 531, disk0, length of topics/orders/log/00000000000000000334.index: 1 back from the newest
action 531, disk0, length of topics/orders/log/00000000000000000337.index: 1 back from the newest
action 531, disk0, length of topics/orders/log/00000000000000000340.index #2: 13 back from the newest
action 531, disk0, length of topics/orders/log/00000000000000000343.index: 1 back from the newest
action 531, disk0, length of topics/orders/queues/by%20key/log/00000000000000000318.log #2: 2 back from the newest
action 531, disk0, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 531, disk0, sector 0 of topics/orders/queues/by%20key/watermark: stale (2)
action 531, disk0, length of topics/orders/queues/jobs/log/00000000000000000118.log #2: 81 back from the newest
action 531, disk0, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 531, disk0, sector 0 of topics/orders/queues/jobs/watermark: zero
action 531, disk0, dirty sectors of topics/orders.dead/watermark: each by itself
action 531, disk0, sector 0 of topics/orders.dead/watermark: garbage
action 531, disk0, garbage in sector 0 of topics/orders.dead/watermark: pattern 62702
action 531, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: 3 back from the newest
action 531, disk0, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log #2: 9 back from the newest
action 531, disk0, dirty sectors of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: each by itself
action 531, disk0, sector 5 of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: stale (4)
action 531, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
action 531, disk0, sector 0 of topics/race%3Afrance/queues/stream/watermark: stale (3)
action 531, disk0, dirty sectors of topics/race%3Afrance%231/queues/by%20key/watermark: each by itself
action 531, disk0, length of topics/race%3Afrance%231/queues/stream/log/00000000000000000000.log: 1 back from the newest
action 531, disk0, length of topics/race%3Afrance%231/queues/stream/log/00000000000000000000.log #2: 9 back from the newest
action 531, disk0, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 531, disk0, sector 0 of topics/race%3Afrance%231/watermark: stale (3)
action 531, disk0, dirty sectors of topics/race%3Afrance%231.dead/queues/redrive/watermark: each by itself
action 531, disk1, length of reserve #2: 207918 back from the newest
action 531, disk1, dirty sectors of reserve: in runs
action 531, disk1, sector 1 of reserve: another
action 531, disk1, sector 1 of reserve #2: stale
action 531, disk1, sector 2 of reserve: as the one before (2)
action 531, disk1, sector 3 of reserve: as the one before (2)
action 531, disk1, sector 4 of reserve: as the one before (2)
action 531, disk1, sector 5 of reserve: as the one before (3)
action 531, disk1, sector 6 of reserve: as the one before (3)
action 531, disk1, sector 7 of reserve: another
action 531, disk1, sector 7 of reserve #2: garbage
action 531, disk1, garbage in sector 7 of reserve: pattern 37265
action 531, disk1, sector 8 of reserve: another
action 531, disk1, sector 9 of reserve: as the one before (3)
action 531, disk1, sector 11 of reserve: as the one before (2)
action 531, disk1, sector 12 of reserve: as the one before (2)
action 531, disk1, sector 14 of reserve: another
action 531, disk1, sector 14 of reserve #2: stale
action 531, disk1, sector 15 of reserve: another
action 531, disk1, sector 16 of reserve: as the one before (2)
action 531, disk1, sector 17 of reserve: as the one before (3)
action 531, disk1, sector 18 of reserve: as the one before (3)
action 531, disk1, sector 19 of reserve: another
action 531, disk1, sector 19 of reserve #2: stale
action 531, disk1, sector 20 of reserve: another
action 531, disk1, sector 21 of reserve: as the one before (3)
action 531, disk1, sector 22 of reserve: another
action 531, disk1, sector 24 of reserve: as the one before (3)
action 531, disk1, sector 26 of reserve: as the one before (3)
action 531, disk1, sector 27 of reserve: as the one before (3)
action 531, disk1, sector 28 of reserve: another
action 531, disk1, sector 28 of reserve #2: stale (3)
action 531, disk1, sector 29 of reserve: as the one before (3)
action 531, disk1, sector 32 of reserve: another
action 531, disk1, sector 32 of reserve #2: stale (3)
action 531, disk1, sector 33 of reserve: another
action 531, disk1, sector 33 of reserve #2: stale (2)
action 531, disk1, sector 34 of reserve: another
action 531, disk1, sector 34 of reserve #2: stale (3)
action 531, disk1, sector 37 of reserve: another
action 531, disk1, sector 37 of reserve #2: stale (3)
action 531, disk1, sector 39 of reserve: another
action 531, disk1, sector 39 of reserve #2: stale (2)
action 531, disk1, sector 40 of reserve: another
action 531, disk1, sector 42 of reserve: as the one before (3)
action 531, disk1, sector 43 of reserve: as the one before (2)
action 531, disk1, sector 45 of reserve: another
action 531, disk1, sector 45 of reserve #2: stale (2)
action 531, disk1, sector 46 of reserve: another
action 531, disk1, sector 46 of reserve #2: stale
action 531, disk1, sector 47 of reserve: as the one before (2)
action 531, disk1, sector 48 of reserve: as the one before (2)
action 531, disk1, sector 49 of reserve: as the one before (3)
action 531, disk1, sector 50 of reserve: as the one before (3)
action 531, disk1, sector 51 of reserve: as the one before (3)
action 531, disk1, sector 52 of reserve: as the one before (3)
action 531, disk1, sector 54 of reserve: as the one before (2)
action 531, disk1, sector 55 of reserve: as the one before (2)
action 531, disk1, sector 56 of reserve: as the one before (3)
action 531, disk1, sector 57 of reserve: as the one before (3)
action 531, disk1, sector 58 of reserve: another
action 531, disk1, sector 58 of reserve #2: stale (3)
action 531, disk1, sector 59 of reserve: as the one before (3)
action 531, disk1, sector 60 of reserve: as the one before (3)
action 531, disk1, sector 61 of reserve: another
action 531, disk1, sector 61 of reserve #2: garbage
action 531, disk1, garbage in sector 61 of reserve: pattern 42827
action 531, disk1, sector 62 of reserve: another
action 531, disk1, sector 62 of reserve #2: stale (3)
action 531, disk1, sector 68 of reserve: another
action 531, disk1, sector 68 of reserve #2: stale (2)
action 531, disk1, sector 69 of reserve: as the one before (3)
action 531, disk1, sector 70 of reserve: as the one before (2)
action 531, disk1, sector 71 of reserve: as the one before (3)
action 531, disk1, sector 72 of reserve: as the one before (3)
action 531, disk1, sector 74 of reserve: as the one before (2)
action 531, disk1, sector 75 of reserve: another
action 531, disk1, sector 75 of reserve #2: stale (2)
action 531, disk1, sector 77 of reserve: as the one before (3)
action 531, disk1, sector 78 of reserve: as the one before (2)
action 531, disk1, sector 79 of reserve: as the one before (2)
action 531, disk1, sector 80 of reserve: as the one before (3)
action 531, disk1, sector 81 of reserve: as the one before (2)
action 531, disk1, sector 84 of reserve: as the one before (2)
action 531, disk1, sector 85 of reserve: as the one before (2)
action 531, disk1, sector 86 of reserve: as the one before (2)
action 531, disk1, sector 88 of reserve: as the one before (3)
action 531, disk1, sector 89 of reserve: as the one before (3)
action 531, disk1, sector 90 of reserve: another
action 531, disk1, sector 90 of reserve #2: stale (2)
action 531, disk1, sector 92 of reserve: as the one before (2)
action 531, disk1, sector 93 of reserve: as the one before (3)
action 531, disk1, sector 94 of reserve: as the one before (3)
action 531, disk1, sector 95 of reserve: as the one before (2)
action 531, disk1, sector 96 of reserve: another
action 531, disk1, sector 96 of reserve #2: stale
action 531, disk1, sector 97 of reserve: as the one before (3)
action 531, disk1, sector 98 of reserve: as the one before (3)
action 531, disk1, sector 99 of reserve: as the one before (3)
action 531, disk1, sector 100 of reserve: as the one before (2)
action 531, disk1, sector 101 of reserve: as the one before (3)
action 531, disk1, sector 103 of reserve: another
action 531, disk1, sector 103 of reserve #2: garbage
action 531, disk1, garbage in sector 103 of reserve: pattern 26006
action 531, disk1, sector 104 of reserve: as the one before (2)
action 531, disk1, garbage in sector 104 of reserve: pattern 7491
action 531, disk1, sector 105 of reserve: as the one before (2)
action 531, disk1, garbage in sector 105 of reserve: pattern 39048
action 531, disk1, garbage in sector 106 of reserve: pattern 30778
action 531, disk1, sector 107 of reserve: as the one before (3)
action 531, disk1, garbage in sector 107 of reserve: pattern 42560
action 531, disk1, garbage in sector 108 of reserve: pattern 13069
action 531, disk1, garbage in sector 109 of reserve: pattern 16769
action 531, disk1, sector 110 of reserve: another
action 531, disk1, sector 110 of reserve #2: stale (3)
action 531, disk1, sector 111 of reserve: as the one before (2)
action 531, disk1, sector 112 of reserve: as the one before (3)
action 531, disk1, sector 113 of reserve: as the one before (3)
action 531, disk1, sector 114 of reserve: as the one before (2)
action 531, disk1, sector 115 of reserve: as the one before (2)
action 531, disk1, sector 117 of reserve: as the one before (2)
action 531, disk1, sector 118 of reserve: as the one before (3)
action 531, disk1, sector 119 of reserve: as the one before (3)
action 531, disk1, sector 120 of reserve: as the one before (2)
action 531, disk1, sector 121 of reserve: as the one before (3)
action 531, disk1, dirty sectors of topics/.commit/watermark: each by itself
action 531, disk1, sector 0 of topics/.commit/watermark: garbage
action 531, disk1, garbage in sector 0 of topics/.commit/watermark: pattern 53663
action 531, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 531, disk1, sector 0 of topics/__kafka_commits/watermark: stale
action 531, disk1, length of topics/orders/log/00000000000000000285.index: 1 back from the newest
action 531, disk1, length of topics/orders/log/00000000000000000310.index: 1 back from the newest
action 531, disk1, length of topics/orders/log/00000000000000000315.index: 1 back from the newest
action 531, disk1, length of topics/orders/log/00000000000000000324.index: 1 back from the newest
action 531, disk1, length of topics/orders/log/00000000000000000330.index: 1 back from the newest
action 531, disk1, length of topics/orders/log/00000000000000000334.index: 1 back from the newest
action 531, disk1, length of topics/orders/log/00000000000000000337.index #2: 56 back from the newest
action 531, disk1, dirty sectors of topics/orders/log/00000000000000000337.index: each by itself
action 531, disk1, sector 0 of topics/orders/log/00000000000000000337.index: stale (2)
action 531, disk1, length of topics/orders/log/00000000000000000340.index: 1 back from the newest
action 531, disk1, length of topics/orders/log/00000000000000000343.index #2: 3 back from the newest
action 531, disk1, dirty sectors of topics/orders/log/00000000000000000343.index: each by itself
action 531, disk1, sector 0 of topics/orders/log/00000000000000000343.index: stale (3)
action 531, disk1, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 531, disk1, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 531, disk1, dirty sectors of topics/orders.dead/watermark: each by itself
action 531, disk1, sector 0 of topics/orders.dead/watermark: zero
action 531, disk1, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log #2: 30 back from the newest
action 531, disk1, dirty sectors of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: each by itself
action 531, disk1, sector 5 of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: stale
action 531, disk1, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
action 531, disk1, sector 0 of topics/race%3Afrance/queues/by%20key/watermark: garbage
action 531, disk1, garbage in sector 0 of topics/race%3Afrance/queues/by%20key/watermark: pattern 38842
action 531, disk1, dirty sectors of topics/race%3Afrance%231/queues/by%20key/watermark: each by itself
action 531, disk1, sector 0 of topics/race%3Afrance%231/queues/by%20key/watermark: old
action 531, disk1, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 531, disk1, sector 0 of topics/race%3Afrance%231/watermark: stale (4)
action 531, disk2, length of reserve #2: 95322 back from the newest
action 531, disk2, dirty sectors of reserve: all old
action 531, disk2, dirty sectors of topics/.commit/watermark: each by itself
action 531, disk2, sector 0 of topics/.commit/watermark: stale (2)
action 531, disk2, length of topics/orders/log/00000000000000000285.index: 1 back from the newest
action 531, disk2, length of topics/orders/log/00000000000000000324.index: 1 back from the newest
action 531, disk2, length of topics/orders/log/00000000000000000330.index #2: 24 back from the newest
action 531, disk2, dirty sectors of topics/orders/log/00000000000000000330.index: each by itself
action 531, disk2, sector 0 of topics/orders/log/00000000000000000330.index: stale
action 531, disk2, length of topics/orders/log/00000000000000000334.index: 1 back from the newest
action 531, disk2, length of topics/orders/log/00000000000000000337.index #2: 102 back from the newest
action 531, disk2, dirty sectors of topics/orders/log/00000000000000000337.index: each by itself
action 531, disk2, sector 0 of topics/orders/log/00000000000000000337.index: garbage
action 531, disk2, garbage in sector 0 of topics/orders/log/00000000000000000337.index: pattern 46112
action 531, disk2, length of topics/orders/log/00000000000000000340.index #2: 33 back from the newest
action 531, disk2, dirty sectors of topics/orders/log/00000000000000000340.index: each by itself
action 531, disk2, sector 0 of topics/orders/log/00000000000000000340.index: stale
action 531, disk2, length of topics/orders/log/00000000000000000343.index #2: 14 back from the newest
action 531, disk2, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
action 531, disk2, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 531, disk2, sector 0 of topics/orders/queues/jobs/watermark: zero
action 531, disk2, dirty sectors of topics/orders.dead/watermark: each by itself
action 531, disk2, sector 0 of topics/orders.dead/watermark: stale (4)
action 531, disk2, length of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log #2: 12 back from the newest
action 531, disk2, dirty sectors of topics/race%3Afrance/queues/by%20key/log/00000000000000000040.log: each by itself
action 531, disk2, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
action 531, disk2, sector 0 of topics/race%3Afrance/queues/jobs/watermark: stale
action 531, disk2, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
action 531, disk2, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: stale (4)
action 531, disk2, dirty sectors of topics/race%3Afrance%231/watermark: each by itself
action 531, disk2, sector 0 of topics/race%3Afrance%231/watermark: stale (2)
action 531, disk2, dirty sectors of topics/race%3Afrance%231.dead/queues/redrive/watermark: each by itself
action 531, disk2, sector 0 of topics/race%3Afrance%231.dead/queues/redrive/watermark: old
action 531, start 1, disk0: is lost
action 534, request: work on jobs
action 534, most: 3
action 534, lease ms: 20
action 534, order of effects: 1
action 535, request: publish
action 535, client: kafka-1
action 535, topic: 1
action 535, partition: 1
action 535, codec: zstd
action 535, key: abc
action 535, bytes: 30
action 535, order of effects: 2
action 535, pause: PrimaryOnly
action 536, request: work on jobs
action 536, client: topics-2
action 536, most: 1
action 536, pause: PrimaryOnly
action 537, request: publish
action 537, client: redis-2
action 537, topic: 1
action 537, partition: 1
action 537, key: abc
action 537, bytes: 30
action 537, order of effects: 1
action 537, pause: PrimaryOnly
action 538, request: transact in Kafka
action 538, client: kafka-3
action 538, pause: PrimaryOnly
action 539, request: work on jobs
action 539, client: line-2
action 539, queue: ByKey
action 539, step: retry
action 539, order of effects: 3
action 539, pause: PrimaryOnly
action 540, incident: a late end
action 540, step: offset
action 540, topic: 1
action 540, partition: 1
action 540, offset: near the end
action 540, topic #2: 1
action 540, key: abc
action 541, request: work on jobs
action 541, client: topics-1
action 541, wait ms: 3
action 541, order of effects: 4
action 541, pause: PrimaryOnly
action 542, request: work on jobs
action 542, client: line-2
action 542, step: fail
action 542, most: 1
action 542, order of effects: 2
action 542, pause: PrimaryOnly
action 543, request: work on jobs
action 543, order of effects: 2
action 544, request: consume with an epoch
action 544, order of effects: 2
action 544, pause: PrimaryOnly
action 545, request: work on jobs
action 545, client: topics-1
action 545, replicated: yes
action 545, order of effects: 4
action 545, pause: PrimaryOnly
action 546, request: work on jobs
action 546, client: redis-1
action 546, topic: 1
action 546, most: 3
action 546, order of effects: 1
action 546, pause: PrimaryOnly
action 547, request: work
action 547, client: topics-1
action 547, step: claim
action 547, most: 3
action 547, order of effects: 1
action 547, pause: PrimaryOnly
action 548, incident: an end on a full disk
action 548, topic: 1
action 548, codec: snappy
action 548, more messages: 5
action 548, key: rare
action 548, bytes: 30
action 548, key #2: abc
action 548, bytes #2: 30
action 548, key #3: 21
action 548, key #4: foobar
action 548, key #5: abc
action 548, bytes #5: 200
action 548, key #6: abc
action 548, tombstone #6: yes
action 548, producer #2: restarts
action 548, takes any id: yes
action 548, id: kafka-2
action 548, timeout ms: 3000
action 548, codec #2: zstd
action 548, more messages #2: 1
action 548, key #7: foobar
action 548, bytes #6: 30
action 548, key #8: rare
action 548, bytes #7: 200
action 548, delay ms #7: 5
action 548, it commits: yes
action 549, request: work on jobs
action 549, client: redis-1
action 549, order of effects: 1
action 549, pause: PrimaryOnly
action 550, request: work on jobs
action 550, topic: 1
action 550, partition: 1
action 550, most: 1
action 550, order of effects: 1
action 550, pause: PrimaryOnly
action 551, incident: takeover after a deletion
action 551, log: 1
action 551, codec: gzip
action 552, request: work on jobs
action 552, client: redis-2
action 552, queue: ByKey
action 552, topic: 1
action 552, partition: 1
action 552, order of effects: 2
action 552, pause: PrimaryOnly
action 553, request: work on jobs
action 553, client: redis-1
action 553, wait ms: 3
action 553, pause: PrimaryOnly
action 554, request: work on jobs
action 554, client: topics-2
action 554, replicated: yes
action 554, order of effects: 2
action 554, pause: PrimaryOnly
action 555, request: work on jobs
action 555, client: topics-1
action 555, queue: ByKey
action 555, topic: 1
action 555, partition: 1
action 555, most: 3
action 555, lease ms: 20
action 555, order of effects: 4
action 555, pause: PrimaryOnly
action 556, request: work on jobs
action 556, client: redis-2
action 556, queue: ByKey
action 556, pause: PrimaryOnly
action 557, request: publish
action 557, client: topics-1
action 557, delay ms: 5
action 557, replicated: yes
action 557, order of effects: 4
action 557, pause: PrimaryOnly
action 558, incident: members go on
action 558, turns: 12
action 558, turn 0, step: consume
action 558, turn 0, by pattern: yes
action 558, turn 0, assignor: Some(range)
action 558, turn 1, step: consume
action 558, turn 2, step: bare heartbeat
action 558, turn 3, step: bare heartbeat
action 558, turn 4, step: consume
action 558, turn 5, step: consume
action 558, turn 5, one topic: yes
action 558, turn 5, by pattern: yes
action 558, turn 5, assignor: Some(uniform)
action 558, turn 7, step: old epoch
action 558, turn 7, requires stable offsets: yes
action 558, turn 8, step: leave
action 558, turn 9, step: consume
action 558, turn 9, requires stable offsets: yes
action 558, turn 10, step: consume
action 558, turn 11, also packed topics: yes
action 558, turn 11, static: yes
action 558, turn 11, rebalance ms: 400
action 559, request: publish
action 559, topic: 1
action 559, key: 21
action 559, pause: PrimaryOnly
action 560, request: work on jobs
action 560, client: topics-1
action 560, queue: ByKey
action 560, step: fail
action 560, most: 3
action 560, wait ms: 3
action 560, order of effects: 4
action 560, pause: PrimaryOnly
action 561, request: transact in Kafka
action 561, topic: 1
action 561, partition: 1
action 561, codec: zstd
action 561, more messages: 5
action 561, key: 21
action 561, bytes: 30
action 561, key #2: abc
action 561, tombstone #2: yes
action 561, key #3: 21
action 561, key #4: abc
action 561, tombstone #4: yes
action 561, key #5: abc
action 561, tombstone #5: yes
action 561, key #6: abc
action 561, order of effects: 1
action 561, pause: PrimaryOnly
action 562, request: work on jobs
action 562, queue: ByKey
action 562, step: retry
action 562, topic: 1
action 562, pause: PrimaryOnly
action 563, request: work on jobs
action 563, client: topics-2
action 563, step: cancel
action 563, topic: 1
action 563, partition: 1
action 563, from the end: 1
action 563, wait ms: 3
action 563, pause: PrimaryOnly
action 564, request: work on jobs
action 564, client: line-2
action 564, step: fail
action 564, order of effects: 4
action 564, pause: PrimaryOnly
action 565, request: read
action 565, client: redis-1
action 565, topic: 1
action 565, most: 3
action 565, offset: near the end
action 565, wait ms: 3
action 565, order of effects: 4
action 565, pause: Effects(5)
action 566, request: work on jobs
action 566, client: topics-2
action 566, step: cancel
action 566, topic: 1
action 566, order of effects: 3
action 566, pause: PrimaryOnly
action 567, incident: a group runs ahead
action 568, request: work on jobs
action 568, client: redis-1
action 568, queue: ByKey
action 568, step: claim
action 568, topic: 1
action 568, most: 3
action 568, order of effects: 2
action 568, pause: PrimaryOnly
action 569, request: work on jobs
action 569, client: topics-2
action 569, step: fail
action 569, most: 3
action 569, order of effects: 1
action 569, pause: PrimaryOnly
action 570, request: work on jobs
action 570, client: topics-2
action 570, queue: ByKey
action 570, step: fail
action 570, most: 3
action 570, order of effects: 4
action 570, pause: PrimaryOnly
action 571, incident: a job stays behind
action 571, interrupted: Some(IoError)
action 571, at a tender spot: yes
action 571, spot: (ForceDir, topics)
action 571, after so many: 1
action 572, request: work on jobs
action 572, client: redis-1
action 572, order of effects: 4
action 572, pause: PrimaryOnly
action 573, request: work on jobs
action 573, client: topics-2
action 573, step: fail
action 573, order of effects: 1
action 573, pause: PrimaryOnly
action 574, request: follow the leader
action 574, topic: 1
action 574, order of effects: 3
action 574, pause: WithoutForces
action 575, request: work on jobs
action 575, client: topics-2
action 575, queue: ByKey
action 575, step: reserve
action 575, most: 3
action 575, lease ms: 20
action 575, wait ms: 3
action 575, order of effects: 1
action 575, pause: Milliseconds(60)
action 576, request: work on jobs
action 576, client: topics-2
action 576, queue: ByKey
action 576, step: reserve
action 576, topic: 1
action 576, partition: 1
action 576, order of effects: 1
action 576, pause: PrimaryOnly
action 577, request: work on jobs
action 577, step: fail
action 577, replicated: yes
action 577, order of effects: 1
action 577, pause: PrimaryOnly
action 578, request: work on jobs
action 578, client: redis-1
action 578, queue: ByKey
action 578, topic: 1
action 578, partition: 1
action 578, pause: PrimaryOnly
action 579, request: work on jobs
action 579, client: topics-1
action 579, topic: 1
action 579, partition: 1
action 579, most: 1
action 579, lease ms: 20
action 579, order of effects: 1
action 579, pause: PrimaryOnly
action 580, request: work on jobs
action 580, client: redis-1
action 580, queue: ByKey
action 580, most: 1
action 580, order of effects: 1
action 580, pause: PrimaryOnly
action 581, request: work on jobs
action 581, client: topics-1
action 581, step: reserve
action 581, most: 1
action 581, order of effects: 3
action 581, pause: Effects(0)
action 582, request: work on jobs
action 582, step: retry
action 582, topic: 1
action 582, partition: 1
action 582, order of effects: 1
action 582, pause: PrimaryOnly
action 583, request: work on jobs
action 583, client: topics-1
action 583, queue: ByKey
action 583, replicated: yes
action 583, order of effects: 3
action 583, pause: PrimaryOnly
action 584, request: work on jobs
action 584, client: topics-1
action 584, queue: ByKey
action 584, topic: 1
action 584, partition: 1
action 584, most: 1
action 584, order of effects: 1
action 584, pause: PrimaryOnly
action 585, request: transact in Kafka
action 585, client: kafka-2
action 585, order of effects: 3
action 585, pause: PrimaryOnly
action 586, incident: an end on a full disk
action 586, step: commit
action 586, step #2: offset
action 586, topic #2: 1
action 586, partition: 1
action 586, codec: lz4
action 586, more messages: 1
action 586, key: rare
action 586, bytes: 30
action 586, key #2: abc
action 586, tombstone #2: yes
action 586, sectors left: 10
action 586, publishes: 1
action 587, request: publish
action 587, client: topics-2
action 587, key: foobar
action 587, bytes: 200
action 587, unforced: Some(Accepted)
action 587, order of effects: 4
action 587, pause: PrimaryOnly
action 588, incident: a producer goes on
action 588, client: 2
action 588, codec: lz4
action 588, bytes: 30
action 589, request: work
action 589, client: line-2
action 589, step: fail
action 589, topic: 1
action 589, most: 1
action 589, order of effects: 4
action 589, pause: PrimaryOnly
action 590, request: work
action 590, client: topics-2
action 590, most: 3
action 590, order of effects: 1
action 590, pause: PrimaryOnly
action 591, request: work on jobs
action 591, queue: ByKey
action 591, replicated: yes
action 591, order of effects: 1
action 591, pause: PrimaryOnly
action 592, incident: a job stays behind
action 593, request: work on jobs
action 593, client: line-2
action 593, queue: ByKey
action 593, step: fail
action 593, most: 3
action 593, wait ms: 3
action 593, order of effects: 3
action 593, pause: PrimaryOnly
action 594, incident: a read during a commit
action 594, topic: 1
action 594, codec: lz4
action 594, bytes: 200
action 594, delay ms: 5
action 595, request: work on jobs
action 595, queue: ByKey
action 595, order of effects: 2
action 595, pause: PrimaryOnly
action 596, request: set a record rule
action 596, topic: 1
action 597, request: consume with an epoch
action 597, step: consume
action 598, request: consume with an epoch
action 598, step: consume
action 599, request: work
action 599, order of effects: 3
action 599, pause: PrimaryOnly
action 600, request: work on jobs
action 600, client: topics-2
action 600, step: fail
action 600, topic: 1
action 600, most: 1
action 600, lease ms: 20
action 600, order of effects: 2
action 600, pause: PrimaryOnly
calm, last steps: 2
calm, codec: snappy
calm, more messages: 2
calm, key: 21
calm, bytes: 30
calm, delay ms: 100
calm, key #2: abc
calm, tombstone #2: yes
calm, key #3: 21
calm, step #2: commit
calm, last steps #2: 2
calm, timeout ms: 3000
calm, takes any id: yes
calm, id: kafka-3
calm, last steps #3: 4
calm, step #3: offset
calm, topic #2: 1
calm, partition: 1
calm, offset: near the end
calm, takes any id #2: yes
calm, id #2: kafka-2
calm, timeout ms #4: 3000
calm, step #4: offset
calm, topic #3: 1
calm, partition #2: 1
calm, offset #2: near the end
calm, most: 1
calm, claims by id: yes
calm, claims by id #2: yes
calm, claims by id #3: yes
calm, disk0, length of reserve #2: 223872 back from the newest
calm, disk0, length of topics/__kafka_commits/log/00000000000000000181.index #2: 42 back from the newest
calm, disk0, dirty sectors of topics/__kafka_commits/log/00000000000000000181.index: each by itself
calm, disk0, sector 0 of topics/__kafka_commits/log/00000000000000000181.index: stale
calm, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
calm, disk0, sector 0 of topics/orders/queues/stream/watermark: stale (3)
calm, disk0, dirty sectors of topics/orders/watermark: each by itself
calm, disk0, sector 0 of topics/orders/watermark: stale
calm, disk0, length of topics/orders.dead/log/00000000000000000009.index: 1 back from the newest
calm, disk0, length of topics/orders.dead/log/00000000000000000012.index: 1 back from the newest
calm, disk0, dirty sectors of topics/orders.dead/queues/redrive/watermark: each by itself
calm, disk0, sector 0 of topics/orders.dead/queues/redrive/watermark: garbage
calm, disk0, garbage in sector 0 of topics/orders.dead/queues/redrive/watermark: pattern 2086
calm, disk0, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
calm, disk0, sector 0 of topics/race%3Afrance/queues/jobs/watermark: stale (3)
calm, disk0, dirty sectors of topics/race%3Afrance/queues/stream/watermark: each by itself
calm, disk0, sector 0 of topics/race%3Afrance/queues/stream/watermark: stale (2)
calm, disk1, 4 unforced operations on names: all lost
calm, disk1, length of ballast: 1 back from the newest
calm, disk1, length of reserve: 1 back from the newest
calm, disk1, dirty sectors of topics/orders/queues/by%20key/watermark: each by itself
calm, disk1, sector 0 of topics/orders/queues/by%20key/watermark: garbage
calm, disk1, garbage in sector 0 of topics/orders/queues/by%20key/watermark: pattern 24708
calm, disk1, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
calm, disk1, sector 0 of topics/orders/queues/jobs/watermark: zero
calm, disk1, dirty sectors of topics/orders/watermark: each by itself
calm, disk1, sector 0 of topics/orders/watermark: stale
calm, disk1, length of topics/orders.dead/log/00000000000000000009.index: 1 back from the newest
calm, disk1, dirty sectors of topics/orders.dead/queues/redrive/watermark: each by itself
calm, disk1, sector 0 of topics/orders.dead/queues/redrive/watermark: stale (2)
calm, disk1, dirty sectors of topics/orders.dead/watermark: each by itself
calm, disk1, sector 0 of topics/orders.dead/watermark: garbage
calm, disk1, garbage in sector 0 of topics/orders.dead/watermark: pattern 46128
calm, disk1, dirty sectors of topics/race%3Afrance/queues/by%20key/watermark: each by itself
calm, disk1, sector 0 of topics/race%3Afrance/queues/by%20key/watermark: old
calm, disk1, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
calm, disk1, dirty sectors of topics/race%3Afrance%231/queues/by%20key/watermark: each by itself
calm, disk2, 276 unforced operations on names: each by itself
calm, disk2, creation of topics/__kafka_commits/log/00000000000000000181.index: lost
calm, disk2, length of reserve: 1 back from the newest
calm, disk2, dirty sectors of topics/.commit/watermark: each by itself
calm, disk2, sector 0 of topics/.commit/watermark: zero
calm, disk2, dirty sectors of topics/orders/queues/stream/watermark: each by itself
calm, disk2, sector 0 of topics/orders/queues/stream/watermark: stale
calm, disk2, length of topics/orders.dead/log/00000000000000000009.index: 1 back from the newest
calm, disk2, length of topics/orders.dead/log/00000000000000000012.index #2: 55 back from the newest
calm, disk2, dirty sectors of topics/orders.dead/queues/redrive/watermark: each by itself
calm, disk2, sector 0 of topics/orders.dead/queues/redrive/watermark: stale (4)
calm, disk2, dirty sectors of topics/orders.dead/watermark: each by itself
calm, disk2, sector 0 of topics/orders.dead/watermark: zero
calm, disk2, dirty sectors of topics/race%3Afrance/queues/jobs/watermark: each by itself
calm, disk2, sector 0 of topics/race%3Afrance/queues/jobs/watermark: stale
calm, disk2, dirty sectors of topics/race%3Afrance/watermark: each by itself
calm, disk2, sector 0 of topics/race%3Afrance/watermark: old
calm, disk2, dirty sectors of topics/race%3Afrance%231/queues/by%20key/watermark: each by itself
calm, disk2, sector 0 of topics/race%3Afrance%231/queues/by%20key/watermark: garbage (3)
calm, disk2, garbage in sector 0 of topics/race%3Afrance%231/queues/by%20key/watermark: pattern 38318
calm, disk2, dirty sectors of topics/race%3Afrance%231/queues/jobs/watermark: each by itself
calm, disk2, sector 0 of topics/race%3Afrance%231/queues/jobs/watermark: zero
end, the tools are audited: yes
end, then: weeks
