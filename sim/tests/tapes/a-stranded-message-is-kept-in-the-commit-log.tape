# plimsoll-sim tape 2
# The checker looked for it only in the segments of its topic
plan, line: yes
plan, kafka: yes
plan, compaction: yes
plan, retention: yes
plan, kafka-groups: yes
plan, queues: yes
plan, transactions: yes
plan, purge: yes
plan, copies: yes
plan, takeover: yes
plan, backup: yes
plan, repair: yes
plan, compression: yes
plan, share-groups: yes
plan, kill: yes
plan, power-loss: yes
plan, io-error: yes
plan, clock: yes
plan, missing-disk: yes
plan, damage: yes
plan, directories: 3
plan, file system: ext4-writeback
plan, severity: 2
plan, slow copies: yes
plan, favourite action: 7
plan, actions: 200
plan, journal bytes: 4096
plan, space ahead: 512
plan, recent bytes: 0
plan, fetch bytes: 300
plan, thresholds divided by: 1
plan, idle anchor ms: 5000
plan, odd settings: yes
plan, no group commit: yes
plan, odd index stride: 1
plan, flush interval ms: Some(30)
plan, flush messages: Some(20)
plan, topic 0, retains: ByAge
plan, topic 0, compacts: yes
plan, topic 0, roll ms: 30
beginning, start 1, at one of the rarest effects: Some(IoError)
beginning, in a hurry: yes
action 1, request: consume as a member
action 1, step: heartbeat
action 1, order of effects: 1
action 1, pause: PrimaryOnly
action 2, request: look at commits
action 2, client: kafka-3
action 2, group: Members
action 2, order of effects: 2
action 2, pause: PrimaryOnly
action 3, request: consume as a member
action 3, order of effects: 2
action 3, pause: PrimaryOnly
action 4, request: consume as a member
action 4, step: rejoin
action 4, metadata: 1
action 4, order of effects: 2
action 4, pause: PrimaryOnly
action 5, request: consume as a member
action 5, step: heartbeat
action 5, order of effects: 4
action 5, pause: PrimaryOnly
action 6, request: consume as a member
action 6, order of effects: 1
action 6, pause: PrimaryOnly
action 7, request: consume a partition
action 7, order of effects: 1
action 7, pause: PrimaryOnly
action 8, request: share
action 8, client: kafka-3
action 8, order of effects: 1
action 8, pause: PrimaryOnly
action 9, request: consume as a member
action 9, order of effects: 3
action 9, pause: PrimaryOnly
action 10, request: consume as a member
action 10, client: kafka-2
action 10, order of effects: 4
action 10, pause: PrimaryOnly
action 11, request: consume as a member
action 11, most: 1
action 11, pause: PrimaryOnly
action 12, request: consume as a member
action 12, client: kafka-3
action 13, incident: damage
action 13, actions meanwhile: 20
action 13.0, request: consume as a member
action 13.0, most: 1
action 13.0, order of effects: 1
action 13.0, pause: PrimaryOnly
action 13.1, request: work
action 13.1, wait ms: 3
action 13.1, order of effects: 1
action 13.1, pause: PrimaryOnly
action 13.2, request: consume as a member
action 13.2, client: kafka-3
action 13.2, metadata: 1
action 13.2, order of effects: 3
action 13.2, pause: PrimaryOnly
action 13.3, request: consume as a member
action 13.3, commits: yes
action 13.3, most: 1
action 13.3, order of effects: 2
action 13.4, request: consume as a member
action 13.4, client: kafka-2
action 13.4, pause: Milliseconds(60)
action 13.5, request: consume as a member
action 13.5, most: 3
action 13.5, order of effects: 2
action 13.5, pause: PrimaryOnly
action 13.6, request: publish
action 13.6, messages: 2
action 13.6, key #2: 21
action 13.6, replicated: yes
action 13.6, pause: PrimaryOnly
action 13.7, request: consume as a member
action 13.7, step: old generation
action 13.7, most: 1
action 13.7, order of effects: 4
action 13.7, pause: PrimaryOnly
action 13.8, request: consume as a member
action 13.8, commits: yes
action 13.8, most: 3
action 13.8, order of effects: 3
action 13.8, pause: PrimaryOnly
action 13.9, request: consume a partition
action 13.9, client: kafka-3
action 13.9, pause: PrimaryOnly
action 13.10, request: consume as a member
action 13.10, client: kafka-2
action 13.10, order of effects: 4
action 13.10, pause: PrimaryOnly
action 13.11, request: publish
action 13.11, key: abc
action 13.11, bytes: 30
action 13.11, replicated: yes
action 13.11, order of effects: 3
action 13.11, pause: PrimaryOnly
action 13.12, request: consume as a member
action 13.12, client: kafka-3
action 13.12, pause: PrimaryOnly
action 13.13, request: consume as a member
action 13.13, step: rejoin
action 13.13, order of effects: 1
action 13.13, pause: PrimaryOnly
action 13.14, request: share
action 13.14, client: kafka-3
action 13.14, step: renew
action 13.15, request: consume as a member
action 13.15, step: old generation
action 13.15, pause: PrimaryOnly
action 13.16, request: consume as a member
action 13.17, request: consume as a member
action 13.17, client: kafka-2
action 13.17, step: heartbeat
action 13.17, order of effects: 1
action 13.17, pause: PrimaryOnly
action 13.18, request: share
action 13.18, client: kafka-3
action 13.18, queue: Stream
action 13.18, step: acknowledge
action 13.18, pause: PrimaryOnly
action 13.19, request: publish
action 13.19, client: line-2
action 13.19, key: abc
action 13.19, bytes: 30
action 13.19, unforced: Some(Written)
action 13.19, order of effects: 2
action 13.19, pause: PrimaryOnly
action 13, hit 1, the broker: loses power
action 13, hit 1, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 13, hit 1, disk1, sector 0 of topics/__kafka_commits/watermark: old
action 13, hit 1, in a copy: yes
action 13, hit 1, file: topics/__kafka_commits/queues
action 14, request: work
action 14, most: 3
action 14, order of effects: 4
action 14, pause: PrimaryOnly
action 15, request: consume as a member
action 15, order of effects: 1
action 15, pause: PrimaryOnly
action 16, request: follow the leader
action 16, client: kafka-3
action 16, pause: PrimaryOnly
action 17, request: consume as a member
action 17, order of effects: 1
action 17, pause: PrimaryOnly
action 18, request: consume as a member
action 18, step: heartbeat
action 18, order of effects: 3
action 18, pause: PrimaryOnly
action 19, request: work
action 19, step: claim
action 19, pause: PrimaryOnly
action 20, request: consume as a member
action 20, step: old generation
action 20, pause: PrimaryOnly
action 21, request: consume as a member
action 21, client: kafka-2
action 21, order of effects: 3
action 21, pause: PrimaryOnly
action 22, request: work
action 22, order of effects: 3
action 22, pause: PrimaryOnly
action 23, request: consume as a member
action 23, order of effects: 2
action 23, pause: PrimaryOnly
action 24, request: consume as a member
action 24, order of effects: 3
action 24, pause: PrimaryOnly
action 25, request: consume as a member
action 25, step: old generation
action 25, commits: yes
action 25, most: 1
action 25, order of effects: 3
action 25, pause: PrimaryOnly
action 26, incident: damage after a deletion
action 26, codec: zstd
action 26, a start is tried first: yes
action 26, start 2, the repair loses power: Some(150)
action 26, start 2, disk0, length of topics/__kafka_commits/log/00000000000000000010.index #2: 87 back from the newest
action 26, start 2, disk0, dirty sectors of topics/__kafka_commits/log/00000000000000000010.index: each by itself
action 26, start 2, disk0, sector 0 of topics/__kafka_commits/log/00000000000000000010.index: garbage
action 26, start 2, disk0, garbage in sector 0 of topics/__kafka_commits/log/00000000000000000010.index: pattern 29827
action 26, start 2, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 26, start 2, disk0, length of topics/orders/log/00000000000000000008.index #2: 47 back from the newest
action 26, start 2, disk0, dirty sectors of topics/orders/log/00000000000000000008.index: each by itself
action 26, start 2, disk0, sector 0 of topics/orders/log/00000000000000000008.index: garbage
action 26, start 2, disk0, garbage in sector 0 of topics/orders/log/00000000000000000008.index: pattern 62656
action 26, start 2, disk0, length of topics/orders/log/00000000000000000013.index #2: 40 back from the newest
action 26, start 2, disk0, length of topics/orders/log/00000000000000000015.index: 1 back from the newest
action 26, start 2, disk0, length of topics/orders/log/00000000000000000017.index #2: 5 back from the newest
action 26, start 2, disk0, dirty sectors of topics/orders/log/00000000000000000017.index: each by itself
action 26, start 2, disk0, sector 0 of topics/orders/log/00000000000000000017.index: old
action 26, start 2, disk0, length of topics/orders/log/00000000000000000019.index: 1 back from the newest
action 26, start 2, disk0, length of topics/orders/log/00000000000000000021.index #2: 50 back from the newest
action 26, start 2, disk0, dirty sectors of topics/orders/log/00000000000000000021.index: each by itself
action 26, start 2, disk0, sector 0 of topics/orders/log/00000000000000000021.index: garbage
action 26, start 2, disk0, garbage in sector 0 of topics/orders/log/00000000000000000021.index: pattern 38949
action 26, start 2, disk1, length of topics/orders/log/00000000000000000004.index: 1 back from the newest
action 26, start 2, disk1, dirty sectors of topics/orders/watermark: each by itself
action 26, start 2, disk1, sector 0 of topics/orders/watermark: unforced version 0
action 26, start 2, disk2, length of topics/orders/log/00000000000000000004.index: 1 back from the newest
action 27, request: consume as a member
action 27, client: kafka-3
action 27, order of effects: 1
action 27, pause: PrimaryOnly
action 28, request: consume as a member
action 28, step: heartbeat
action 28, order of effects: 1
action 28, pause: PrimaryOnly
action 29, request: consume as a member
action 29, client: kafka-3
action 29, step: heartbeat
action 29, pause: PrimaryOnly
action 30, request: consume as a member
action 30, step: heartbeat
action 30, order of effects: 2
action 31, incident: damage
action 31, the copies are stale: yes
action 31.0, request: consume as a member
action 31.0, step: heartbeat
action 31.0, order of effects: 3
action 31.0, pause: PrimaryOnly
action 31.1, request: share
action 31.1, client: kafka-2
action 31.1, order of effects: 3
action 31.1, pause: PrimaryOnly
action 31.2, request: consume as a member
action 31.2, metadata: 1
action 31.2, order of effects: 4
action 31.2, pause: PrimaryOnly
action 31.3, request: consume as a member
action 31.3, step: leave
action 31.3, metadata: 1
action 31.3, order of effects: 4
action 31.3, pause: PrimaryOnly
action 31.4, request: consume as a member
action 31.4, order of effects: 1
action 31.4, pause: PrimaryOnly
action 31.5, request: consume as a member
action 31.5, client: kafka-3
action 31.5, order of effects: 1
action 31.5, pause: PrimaryOnly
action 31.6, request: consume as a member
action 31.6, order of effects: 2
action 31.6, pause: PrimaryOnly
action 31.7, request: consume as a member
action 31.7, step: rejoin
action 31.7, order of effects: 1
action 31.7, pause: PrimaryOnly
action 31.8, request: share
action 31.8, client: kafka-3
action 31.8, queue: Stream
action 31.8, pause: PrimaryOnly
action 31.9, request: consume as a member
action 31.9, pause: PrimaryOnly
action 31.10, request: share
action 31.10, client: kafka-2
action 31.10, queue: Stream
action 31.10, step: acknowledge
action 31.10, most: 3
action 31.10, wait ms: 0
action 31.10, order of effects: 4
action 31.10, pause: PrimaryOnly
action 31.11, request: publish
action 31.11, client: kafka-1
action 31.11, codec: zstd
action 31.11, more messages: 2
action 31.11, key: abc
action 31.11, key #2: abc
action 31.11, bytes #3: 30
action 31.11, replicated: yes
action 31.11, order of effects: 3
action 31.11, pause: PrimaryOnly
action 31.12, request: set a record rule
action 31.13, request: consume as a member
action 31.14, request: consume as a member
action 31.15, request: consume as a member
action 31.15, client: kafka-2
action 31.15, order of effects: 2
action 31.15, pause: PrimaryOnly
action 31.16, request: consume as a member
action 31.17, request: consume as a member
action 31.18, request: consume as a member
action 31.19, request: consume as a member
action 31.20, request: consume as a member
action 31.20, client: kafka-3
action 31.20, order of effects: 1
action 31.20, pause: Effects(2)
action 31.21, request: share
action 31.21, queue: Stream
action 31.21, step: reset
action 31.22, request: consume as a member
action 31.23, request: consume as a member
action 31.24, request: share
action 31.24, queue: Stream
action 31.24, step: renew
action 31.25, request: consume as a member
action 31.26, request: consume as a member
action 31.27, request: consume as a member
action 31.28, request: transact
action 31.28, key: rare
action 31.28, tombstone: yes
action 31.28, key #2: rare
action 31.28, tombstone #2: yes
action 31.28, finishes: yes
action 31.28, replicated: yes
action 31.28, order of effects: 4
action 31.28, pause: PrimaryOnly
action 31.29, request: consume as a member
action 31.30, request: share
action 31.30, step: close
action 31.31, request: share
action 31.31, client: kafka-2
action 31.31, queue: Stream
action 31.32, request: consume as a member
action 31.32, client: kafka-2
action 31.33, request: follow the leader
action 31.33, order of effects: 2
action 31.33, pause: PrimaryOnly
action 31.34, request: publish
action 31.34, client: kafka-1
action 31.34, replicated: yes
action 31.34, order of effects: 3
action 31.34, pause: PrimaryOnly
action 31.35, request: consume as a member
action 31.36, request: share
action 31.36, step: heartbeat
action 31.37, request: follow the leader
action 31.37, client: kafka-2
action 31.38, request: consume as a member
action 31.39, request: consume as a member
action 31.39, client: kafka-3
action 31.39, order of effects: 2
action 31.39, pause: PrimaryOnly
action 31, file: KafkaCommits
action 31, segment from the end: 8
action 31, percent into it: 95
action 31, the repair loses power: Some(150)
action 31, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 31, disk0, sector 0 of topics/__kafka_commits/watermark: old
action 31, disk0, dirty sectors of topics/orders/watermark: each by itself
action 31, disk0, sector 0 of topics/orders/watermark: old
action 31, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 31, disk1, sector 0 of topics/__kafka_commits/watermark: old
action 32, request: work
action 32, pause: PrimaryOnly
action 33, request: work
action 33, client: line-2
action 33, most: 3
action 33, lease ms: 20
action 33, order of effects: 4
action 34, request: consume as a member
action 34, client: kafka-2
action 34, order of effects: 1
action 34, pause: PrimaryOnly
action 35, request: share jobs
action 35, wait ms: 3
action 35, order of effects: 1
action 35, pause: PrimaryOnly
action 36, request: set a record rule
action 36, client: kafka-2
action 37, incident: lost indexes
action 38, request: consume as a member
action 38, client: kafka-3
action 38, step: heartbeat
action 38, pause: PrimaryOnly
action 39, request: consume as a member
action 39, client: kafka-2
action 39, order of effects: 1
action 39, pause: Effects(1)
action 40, request: share
action 40, client: kafka-2
action 40, queue: Stream
action 40, order of effects: 4
action 40, pause: PrimaryOnly
action 41, request: consume as a member
action 41, client: kafka-3
action 41, step: old generation
action 41, order of effects: 3
action 41, pause: PrimaryOnly
action 42, request: share
action 42, client: kafka-2
action 42, queue: Stream
action 42, step: acknowledge
action 42, most: 3
action 42, order of effects: 4
action 42, pause: PrimaryOnly
action 43, request: consume a partition
action 43, most: 3
action 43, order of effects: 2
action 43, pause: PrimaryOnly
action 44, request: consume as a member
action 44, client: kafka-3
action 44, step: heartbeat
action 44, order of effects: 4
action 44, pause: PrimaryOnly
action 45, request: publish
action 45, client: kafka-1
action 45, replicated: yes
action 45, order of effects: 2
action 45, pause: PrimaryOnly
action 46, request: publish
action 46, client: kafka-2
action 46, codec: gzip
action 46, bytes: 200
action 46, replicated: yes
action 46, order of effects: 1
action 46, pause: PrimaryOnly
action 47, request: work
action 47, client: line-2
action 47, most: 3
action 47, lease ms: 20
action 47, order of effects: 1
action 47, pause: PrimaryOnly
action 48, request: publish
action 48, client: kafka-2
action 48, key: abc
action 48, tombstone: yes
action 48, replicated: yes
action 48, order of effects: 2
action 48, pause: PrimaryOnly
action 49, request: consume as a member
action 49, client: kafka-2
action 50, request: publish
action 50, key: 21
action 50, tombstone: yes
action 50, replicated: yes
action 50, order of effects: 4
action 50, pause: PrimaryOnly
action 51, request: read
action 51, client: kafka-1
action 51, most: 1
action 51, offset: near the end
action 51, order of effects: 2
action 51, pause: PrimaryOnly
action 52, request: consume as a member
action 53, request: share
action 53, client: kafka-3
action 54, request: share
action 55, request: work
action 55, wait ms: 3
action 55, pause: PrimaryOnly
action 56, request: publish
action 56, client: kafka-1
action 56, key: abc
action 56, bytes: 200
action 56, replicated: yes
action 56, order of effects: 2
action 56, pause: PrimaryOnly
action 57, request: consume a partition
action 57, pause: PrimaryOnly
action 58, request: work
action 58, step: fail
action 58, most: 3
action 58, order of effects: 3
action 58, pause: PrimaryOnly
action 59, incident: backup
action 59, actions meanwhile: 5
action 59.0, request: set a record rule
action 59.1, request: consume as a member
action 59.1, client: kafka-3
action 59.2, request: share
action 59.2, client: kafka-2
action 59.2, queue: Stream
action 59.2, step: acknowledge
action 59.2, acknowledges: 2
action 59.2, order of effects: 1
action 59.2, pause: Milliseconds(1200)
action 59.3, request: consume as a member
action 59.3, client: kafka-3
action 59.3, step: heartbeat
action 59.3, pause: PrimaryOnly
action 59.4, request: consume as a member
action 59.4, order of effects: 3
action 59.4, pause: Effects(0)
action 60, request: consume as a member
action 60, step: old generation
action 60, most: 3
action 60, order of effects: 1
action 60, pause: PrimaryOnly
action 61, request: consume a partition
action 61, client: kafka-2
action 61, pause: PrimaryOnly
action 62, request: publish
action 62, client: kafka-1
action 62, codec: gzip
action 62, more messages: 2
action 62, key: abc
action 62, bytes: 200
action 62, key #2: foobar
action 62, key #3: 21
action 62, bytes #3: 30
action 62, order of effects: 4
action 62, pause: PrimaryOnly
action 63, request: consume as a member
action 63, client: kafka-2
action 63, order of effects: 1
action 63, pause: PrimaryOnly
action 64, request: consume as a member
action 64, order of effects: 2
action 64, pause: PrimaryOnly
action 65, request: consume as a member
action 65, commits: yes
action 65, most: 1
action 65, order of effects: 3
action 65, pause: PrimaryOnly
action 66, request: share
action 66, client: kafka-2
action 66, order of effects: 1
action 66, pause: PrimaryOnly
action 67, request: follow the leader
action 67, order of effects: 4
action 67, pause: PrimaryOnly
action 68, incident: damage after a deletion
action 68, codec: gzip
action 68, a start is tried first: yes
action 69, request: read
action 69, client: line-2
action 69, most: 1
action 69, offset: middle
action 69, order of effects: 4
action 69, pause: PrimaryOnly
action 70, request: consume as a member
action 70, step: heartbeat
action 70, order of effects: 4
action 70, pause: PrimaryOnly
action 71, request: consume a partition
action 71, most: 1
action 71, order of effects: 3
action 71, pause: PrimaryOnly
action 72, request: share
action 72, client: kafka-2
action 72, queue: Stream
action 72, step: acknowledge
action 72, order of effects: 3
action 72, pause: Effects(0)
action 73, request: consume as a member
action 73, step: old generation
action 73, order of effects: 4
action 73, pause: PrimaryOnly
action 74, incident: power loss
action 74, at a later effect: yes
action 74, at: Force
action 74, after so many: 4
action 75, incident: a group runs ahead
action 75, a member joins first: yes
action 74, disk0, length of topics/__kafka_commits/log/00000000000000000022.index #2: 31 back from the newest
action 74, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 74, disk0, length of topics/orders/log/00000000000000000039.index #2: 19 back from the newest
action 74, disk0, dirty sectors of topics/orders/log/00000000000000000039.index: each by itself
action 74, disk0, sector 0 of topics/orders/log/00000000000000000039.index: old
action 74, disk0, length of topics/orders/log/00000000000000000044.index: 1 back from the newest
action 74, disk0, length of topics/orders/log/00000000000000000046.index #2: 33 back from the newest
action 74, disk0, dirty sectors of topics/orders/log/00000000000000000046.index: each by itself
action 74, disk0, sector 0 of topics/orders/log/00000000000000000046.index: stale (2)
action 74, disk0, length of topics/orders/log/00000000000000000048.index: 1 back from the newest
action 74, disk0, length of topics/orders/log/00000000000000000050.index #2: 16 back from the newest
action 74, disk0, length of topics/orders/log/00000000000000000052.index: 1 back from the newest
action 74, disk0, length of topics/orders/log/00000000000000000054.index #2: 68 back from the newest
action 74, disk0, length of topics/orders/log/00000000000000000056.index: 1 back from the newest
action 74, disk0, length of topics/orders/log/00000000000000000058.index #2: 22 back from the newest
action 74, disk0, dirty sectors of topics/orders/log/00000000000000000058.index: each by itself
action 74, disk0, dirty sectors of topics/orders/queues/shared/watermark: each by itself
action 74, disk0, sector 0 of topics/orders/queues/shared/watermark: old
action 74, step: heartbeat
action 74, step #2: heartbeat
action 74, start 1, disk0: hangs
action 74, start 1, disk2: hangs
action 74, start 1, at one of the rarest effects: Some(IoError)
action 74, start 2, disk0: hangs
action 74, start 2, disk1: fails
action 74, start 2, interrupted: Some(PowerLoss)
action 74, start 2, within: 8
action 74, start 2, at: Force
action 74, start 2, after so many: 4
action 74, start 3, disk0: hangs
action 74, start 3, at one of the rarest effects: Some(PowerLoss)
action 76, request: share
action 76, client: kafka-2
action 76, step: reopen
action 76, order of effects: 3
action 76, pause: PrimaryOnly
action 77, request: work
action 77, client: line-2
action 77, most: 1
action 77, order of effects: 4
action 77, pause: PrimaryOnly
action 78, request: follow the leader
action 78, client: kafka-2
action 78, order of effects: 1
action 78, pause: PrimaryOnly
action 79, request: consume as a member
action 79, metadata: 1
action 79, order of effects: 1
action 79, pause: PrimaryOnly
action 80, incident: a group runs ahead
action 74, start 3, write in progress to topics.new/orders/queues/shared/log/00000000000000000000.log at 0: 41 bytes done
action 74, start 3, disk1, length of topics/orders/log/00000000000000000061.index #2: 20 back from the newest
action 74, start 3, disk1, dirty sectors of topics/orders/log/00000000000000000061.index: each by itself
action 74, start 3, disk1, sector 0 of topics/orders/log/00000000000000000061.index: stale
action 74, start 3, disk2, the journal of 1 operations on names: the last 1 lost
action 74, start 3, disk2, length of topics.new/orders/log/00000000000000000061.index: 1 back from the newest
action 74, start 3, start 1, at one of the rarest effects: Some(PowerLoss)
action 74, start 3, start 1, after so many: 1
action 81, request: share
action 81, queue: Stream
action 81, step: acknowledge
action 81, pause: PrimaryOnly
action 82, request: consume as a member
action 82, order of effects: 3
action 82, pause: PrimaryOnly
action 83, request: share
action 83, client: kafka-3
action 83, step: close
action 83, most: 3
action 83, wait ms: 0
action 83, order of effects: 4
action 83, pause: Effects(5)
action 84, request: follow the leader
action 84, pause: PrimaryOnly
action 85, request: consume as a member
action 85, order of effects: 1
action 85, pause: PrimaryOnly
action 86, request: consume as a member
action 86, order of effects: 2
action 86, pause: PrimaryOnly
action 87, request: consume as a member
action 87, step: heartbeat
action 87, order of effects: 3
action 87, pause: PrimaryOnly
action 88, request: consume as a member
action 88, step: heartbeat
action 88, pause: PrimaryOnly
action 89, request: consume as a member
action 89, step: heartbeat
action 89, pause: PrimaryOnly
action 90, request: publish
action 90, client: kafka-3
action 90, messages: 2
action 90, key: abc
action 90, bytes: 30
action 90, bytes #2: 30
action 90, order of effects: 3
action 90, pause: PrimaryOnly
action 91, request: consume as a member
action 91, order of effects: 1
action 91, pause: PrimaryOnly
action 92, request: consume as a member
action 92, most: 1
action 92, wait ms: 3
action 92, order of effects: 4
action 92, pause: PrimaryOnly
action 93, request: share
action 93, queue: Stream
action 93, step: wrong epoch
action 93, most: 3
action 93, order of effects: 4
action 93, pause: PrimaryOnly
action 94, request: publish
action 94, client: kafka-3
action 94, bytes: 30
action 94, replicated: yes
action 94, order of effects: 3
action 94, pause: PrimaryOnly
action 95, request: share
action 95, step: acknowledge
action 95, most: 1
action 95, wait ms: 0
action 95, order of effects: 2
action 95, pause: PrimaryOnly
action 96, request: consume a partition
action 96, pause: PrimaryOnly
action 97, incident: a share group is reset
action 97, queue: Stream
action 74, start 3, start 1, write in progress to topics.new/orders/queues/shared/queue.toml at 0: 110 bytes done
action 74, start 3, start 1, disk1, length of topics/__kafka_commits/log/00000000000000000022.index: 1 back from the newest
action 74, start 3, start 1, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 74, start 3, start 1, disk1, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 74, start 3, start 1, disk1, dirty sectors of topics/orders/watermark: each by itself
action 74, start 3, start 1, disk2, the journal of 2 operations on names: the last 1 lost
action 74, start 3, start 1, disk2, length of topics.new/orders/queues/shared/queue.toml: 1 back from the newest
action 74, start 3, start 1, offset: middle
action 74, start 3, start 1, order of effects: 3
action 74, start 3, start 1, pause: PrimaryOnly
action 74, start 3, start 1, start 1, at one of the rarest effects: Some(PowerLoss)
action 98, request: consume as a member
action 98, client: kafka-3
action 98, order of effects: 2
action 98, pause: PrimaryOnly
action 99, request: follow the leader
action 99, order of effects: 2
action 99, pause: PrimaryOnly
action 100, request: share
action 100, queue: Stream
action 100, step: acknowledge
action 100, wait ms: 0
action 100, order of effects: 1
action 74, start 3, start 1, start 1, disk1, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 74, start 3, start 1, start 1, disk1, dirty sectors of topics/orders/queues/shared/watermark: each by itself
action 74, start 3, start 1, start 1, disk1, sector 0 of topics/orders/queues/shared/watermark: old
action 74, start 3, start 1, start 1, disk1, dirty sectors of topics/orders/watermark: each by itself
action 74, start 3, start 1, start 1, start 1, the power fails first: yes
action 74, start 3, start 1, start 1, start 1, at one of the rarest effects: Some(PowerLoss)
action 101, incident: a wrong index
action 101, index: 2
action 101, other index: 3
action 101, it is: zeroed
action 102, request: consume as a member
action 102, client: kafka-2
action 102, order of effects: 3
action 102, pause: PrimaryOnly
action 103, request: consume as a member
action 103, step: old generation
action 103, pause: PrimaryOnly
action 104, request: publish
action 104, client: kafka-1
action 104, codec: zstd
action 104, key: abc
action 104, bytes: 30
action 104, replicated: yes
action 104, pause: PrimaryOnly
action 105, request: consume as a member
action 106, request: follow the leader
action 106, order of effects: 2
action 106, pause: PrimaryOnly
action 107, request: consume as a member
action 108, request: follow the leader
action 108, client: kafka-3
action 109, request: publish
action 109, client: kafka-1
action 109, key: 21
action 109, bytes: 30
action 109, order of effects: 3
action 109, pause: PrimaryOnly
action 110, request: share
action 110, queue: Stream
action 111, request: consume as a member
action 111, client: kafka-2
action 111, order of effects: 4
action 111, pause: PrimaryOnly
action 112, request: consume as a member
action 112, client: kafka-2
action 113, request: consume as a member
action 113, client: kafka-2
action 114, request: consume as a member
action 115, request: consume as a member
action 116, request: share
action 116, queue: Stream
action 116, step: acknowledge
action 117, request: consume as a member
action 118, request: consume as a member
action 119, request: consume as a member
action 120, incident: recover fully
action 121, request: pause
action 121, order of effects: 4
action 121, pause: PrimaryOnly
action 122, incident: set the clock
action 122, by ms: -100
action 123, request: publish
action 123, key: 21
action 123, unforced: Some(Written)
action 123, order of effects: 1
action 123, pause: PrimaryOnly
action 124, request: consume as a member
action 124, step: old generation
action 124, commits: yes
action 124, most: 3
action 124, wait ms: 3
action 124, order of effects: 3
action 124, pause: PrimaryOnly
action 125, request: work
action 125, client: line-2
action 125, pause: PrimaryOnly
action 126, request: transact
action 126, key: abc
action 126, key #2: 21
action 126, bytes #2: 30
action 126, finishes: yes
action 126, pause: Effects(2)
action 127, request: share jobs
action 127, step: retry
action 127, order of effects: 4
action 127, pause: PrimaryOnly
action 128, incident: io error
action 128, at a tender spot: yes
action 128, spot: (Write, .log)
action 128, after so many: 1
action 129, request: consume as a member
action 129, client: kafka-2
action 129, order of effects: 3
action 129, pause: PrimaryOnly
action 130, request: consume as a member
action 131, incident: io error
action 131, at: Rename
action 131, after so many: 2
action 132, request: consume as a member
action 133, incident: backup
action 133, actions meanwhile: 0
action 134, incident: backup
action 134, actions meanwhile: 5
action 134.0, request: share
action 134.0, client: kafka-2
action 134.0, queue: Stream
action 134.0, step: close
action 134.0, most: 1
action 134.0, wait ms: 0
action 134.1, request: consume as a member
action 134.1, wait ms: 3
action 134.1, order of effects: 4
action 134.1, pause: PrimaryOnly
action 134.2, request: publish
action 134.2, client: kafka-3
action 134.2, messages: 2
action 134.2, key: abc
action 134.2, bytes: 30
action 134.2, key #2: abc
action 134.2, replicated: yes
action 134.2, order of effects: 1
action 134.2, pause: PrimaryOnly
action 134.3, request: consume as a member
action 134.3, client: kafka-2
action 134.3, pause: PrimaryOnly
action 134.4, request: consume as a member
action 134.4, client: kafka-3
action 135, request: transact
action 135, messages: 2
action 135, key: 21
action 135, bytes: 200
action 135, bytes #2: 30
action 135, messages #2: 4
action 135, key #3: abc
action 135, tombstone #2: yes
action 135, key #4: 21
action 135, key #5: foobar
action 135, bytes #4: 30
action 135, finishes: yes
action 135, pause: PrimaryOnly
action 136, request: work
action 136, most: 1
action 136, order of effects: 3
action 136, pause: PrimaryOnly
action 137, request: consume as a member
action 137, client: kafka-2
action 137, order of effects: 2
action 137, pause: PrimaryOnly
action 138, incident: io error
action 138, at: Force
action 139, request: transact
action 139, key: abc
action 139, bytes: 30
action 139, messages #2: 4
action 139, key #2: rare
action 139, bytes #2: 200
action 139, key #3: rare
action 139, key #4: abc
action 139, bytes #4: 30
action 139, key #5: abc
action 139, finishes: yes
action 139, order of effects: 1
action 139, pause: PrimaryOnly
action 139, start 1, write in progress to topics/orders/log/00000000000000000068.log at 145: 57 bytes done
action 139, start 1, write in progress to topics/orders/log/00000000000000000068.log at 145 #2: 114 bytes done
action 139, start 1, disk1: hangs
action 139, start 1, at one of the rarest effects: Some(PowerLoss)
action 139, start 1, after so many: 2
action 140, request: set a record rule
action 140, client: kafka-2
action 141, incident: set the clock
action 142, request: consume as a member
action 142, client: kafka-2
action 142, step: old generation
action 142, pause: PrimaryOnly
action 143, request: consume as a member
action 143, client: kafka-2
action 143, order of effects: 1
action 143, pause: PrimaryOnly
action 144, incident: a wrong index
action 144, it is: cut
action 145, incident: a wrong index
action 146, request: consume as a member
action 146, client: kafka-3
action 146, step: heartbeat
action 146, order of effects: 2
action 139, start 1, write in progress to topics.new/orders/queues/shared/queue.toml at 0: 219 bytes done
action 139, start 1, write in progress to topics.new/orders/queues/shared/watermark at 0: 4144 bytes done
action 139, start 1, disk0, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 139, start 1, disk1, the journal of 64 operations on names: the last 34 lost
action 139, start 1, disk1, length of snapshot/topics/orders/log/00000000000000000068.log: 1 back from the newest
action 139, start 1, disk1, length of snapshot/topics/orders/producers: 1 back from the newest
action 139, start 1, disk1, length of snapshot/topics/orders/queues/shared/log/00000000000000000000.log #2: 162 back from the newest
action 139, start 1, disk1, dirty sectors of snapshot/topics/orders/queues/shared/log/00000000000000000000.log: each by itself
action 139, start 1, disk1, sector 0 of snapshot/topics/orders/queues/shared/log/00000000000000000000.log: stale
action 139, start 1, disk1, length of snapshot/topics/orders/queues/shared/watermark #2: 3085 back from the newest
action 139, start 1, disk1, length of snapshot/topics/orders/queues/stream/log/00000000000000000000.log #2: 160 back from the newest
action 139, start 1, disk1, length of snapshot/topics/orders/queues/stream/watermark #2: 4064 back from the newest
action 139, start 1, disk1, length of snapshot/topics/orders/topic.toml: 1 back from the newest
action 139, start 1, disk1, length of snapshot/topics/orders/watermark #2: 3078 back from the newest
action 139, start 1, disk1, dirty sectors of snapshot/topics/orders/watermark: all old
action 139, start 1, disk1, length of topics/orders/log/00000000000000000063.index: 1 back from the newest
action 139, start 1, disk1, length of topics/orders/log/00000000000000000068.index: 1 back from the newest
action 139, start 1, disk1, length of topics/orders/log/00000000000000000073.log: 1 back from the newest
action 139, start 1, disk1, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 139, start 1, disk1, sector 0 of topics/orders/queues/stream/watermark: unforced version 0
action 139, start 1, disk2, the journal of 2 operations on names: the last 1 lost
action 139, start 1, disk2, dirty sectors of topics/orders/log/00000000000000000068.log: each by itself
action 139, start 1, disk2, sector 0 of topics/orders/log/00000000000000000068.log: unforced version 0
action 139, start 1, disk2, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 139, start 1, disk2, sector 0 of topics/orders/queues/stream/watermark: old
action 139, start 1, disk2, dirty sectors of topics/orders/watermark: each by itself
action 139, start 1, disk2, sector 0 of topics/orders/watermark: old
action 139, start 1, disk2, length of topics.new/orders/queues/shared/queue.toml: 1 back from the newest
action 139, start 1, start 1, interrupted: Some(PowerLoss)
action 139, start 1, start 1, at a rare effect: yes
action 139, start 1, start 1, at: List
action 139, start 1, start 1, after so many: 19
action 139, start 1, start 2, disk0: hangs
action 139, start 1, start 2, at one of the rarest effects: Some(PowerLoss)
action 139, start 1, start 2, after so many: 1
action 139, start 1, start 3, disk0: fails
action 139, start 1, start 3, disk1: fails
action 139, start 1, start 4, disk1: fails
action 147, request: consume as a member
action 147, order of effects: 2
action 147, pause: Effects(1)
action 148, request: set a record rule
action 149, request: follow the leader
action 149, order of effects: 1
action 149, pause: PrimaryOnly
action 150, request: consume as a member
action 150, metadata: 1
action 150, order of effects: 2
action 150, pause: PrimaryOnly
action 151, request: read
action 151, client: line-2
action 151, most: 3
action 151, offset: end
action 151, order of effects: 2
action 151, pause: PrimaryOnly
action 152, request: consume as a member
action 153, request: share jobs
action 153, order of effects: 2
action 153, pause: PrimaryOnly
action 154, request: read
action 154, most: 1
action 154, offset: near the end
action 154, order of effects: 1
action 154, pause: PrimaryOnly
action 155, incident: a share group is reset
action 155, offset: middle
action 155, order of effects: 4
action 155, pause: PrimaryOnly
action 156, request: consume as a member
action 157, request: consume as a member
action 157, client: kafka-2
action 157, order of effects: 1
action 157, pause: PrimaryOnly
action 158, request: publish
action 158, key: rare
action 158, bytes: 30
action 158, pause: PrimaryOnly
action 159, request: transact
action 159, key: 21
action 159, tombstone: yes
action 159, key #2: abc
action 159, bytes: 200
action 159, pause: PrimaryOnly
action 160, request: publish
action 160, client: kafka-1
action 160, codec: zstd
action 160, more messages: 1
action 160, key: 21
action 160, replicated: yes
action 160, order of effects: 1
action 161, incident: power loss
action 161, disk0, dirty sectors of topics/.commit/watermark: each by itself
action 161, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 161, disk0, dirty sectors of topics/orders/watermark: each by itself
action 161, disk0, sector 0 of topics/orders/watermark: old
action 161, disk2, dirty sectors of topics/.commit/watermark: each by itself
action 161, disk2, sector 0 of topics/.commit/watermark: old
action 161, start 1, disk2: hangs
action 161, start 1, interrupted: Some(IoError)
action 161, start 1, at a rare effect: yes
action 161, start 1, at: Link
action 161, start 1, after so many: 34
action 162, request: consume as a member
action 162, metadata: 1
action 162, order of effects: 3
action 162, pause: PrimaryOnly
action 163, incident: recover fully
