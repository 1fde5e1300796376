# plimsoll-sim tape 2
# mutant planted-record-is-ahead-of-store
# P18 after step 57
# a reply says that QueueExists(Jobs) = {1} of race:france is REPLICATED, and too few copies have it
plan, line: yes
plan, kafka: yes
plan, partitions: yes
plan, compaction: yes
plan, groups: yes
plan, queues: yes
plan, jobs: yes
plan, transactions: yes
plan, purge: yes
plan, copies: yes
plan, store: yes
plan, takeover: yes
plan, backup: yes
plan, compression: yes
plan, share-groups: yes
plan, power-loss: yes
plan, full-disk: yes
plan, io-error: yes
plan, broken-copy: yes
plan, lost-disk: yes
plan, damage: yes
plan, directories: 3
plan, an object store: yes
plan, a pair: yes
plan, slow forces: yes
plan, fragile starts: yes
plan, favourite action: 17
plan, actions: 80
plan, ballast bytes: 8192
plan, fetch bytes: 300
plan, check before ready: 1
plan, copy whole bytes: 0
plan, disk full retry ms: 50
plan, copy timeout ms: 5000
plan, replicated wait ms: 20
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 1000
plan, topic 0, compact max lag ms: 500
plan, topic 0, roll ms: 30
plan, topic 0, record rule: Some(Uncompressed)
plan, topic 1, compacts: yes
plan, topic 1, tombstone ms: 20
plan, topic 1, luck with the store: 42
beginning, start 1, interrupted: Some(PowerLoss)
beginning, start 1, at: Read
beginning, start 1, after so many: 12
beginning, start 1, disk0, length of ballast: 1 back from the newest
beginning, start 1, disk0, length of reserve: 1 back from the newest
beginning, start 1, disk0, dirty sectors of topics/orders/watermark: each by itself
beginning, start 1, disk0, sector 0 of topics/orders/watermark: garbage
beginning, start 1, disk0, garbage in sector 0 of topics/orders/watermark: pattern 20190
beginning, start 1, disk1, 18 unforced operations on names: each by itself
beginning, start 1, disk1, creation of topics.new/orders.tmp: lost
beginning, start 1, disk1, creation of topics.new/.history: lost
beginning, start 1, disk1, creation of topics.new/default/groups: lost
beginning, start 1, disk1, creation of topics.new/default/log: lost
beginning, start 1, disk1, creation of topics.new/orders%231/groups: lost
beginning, start 1, disk1, length of reserve: 1 back from the newest
beginning, start 1, disk2, 18 unforced operations on names: each by itself
beginning, start 1, disk2, creation of topics.new: lost
beginning, start 1, disk2, length of reserve: 1 back from the newest
beginning, start 1, start 1, at one of the rarest effects: Some(IoError)
action 41, request: publish
action 41, client: topics-2
action 41, topic: 1
action 41, delay ms: 100
action 41, order of effects: 1
action 41, pause: WithoutForces
action 42, incident: power loss
action 42, at a later effect: yes
action 42, at a tender spot: yes
action 42, spot: (ForceDir, /orders)
action 42, after so many: 1
action 43, request: work
action 43, client: topics-2
action 44, request: publish
action 44, topic: 1
action 44, key: foobar
action 44, tombstone: yes
action 44, replicated: yes
action 44, pause: WithoutForces
action 45, incident: power loss
action 45, at a later effect: yes
action 45, at: Read
action 45, after so many: 1
action 46, request: work on jobs
action 46, step: fail
action 46, order of effects: 3
action 46, pause: WithoutForces
action 47, request: publish
action 47, topic: 1
action 47, bytes: 30
action 47, unforced: Some(Accepted)
action 47, order of effects: 3
action 47, pause: WithoutForces
action 48, request: share
action 48, queue: Jobs
action 49, request: work
action 49, client: topics-2
action 49, topic: 1
action 49, order of effects: 4
action 49, pause: PrimaryOnly
action 50, request: set a record rule
action 50, client: kafka-3
action 51, incident: power loss
action 51, at a later effect: yes
action 51, at: Remove
action 51, after so many: 1
action 52, request: publish
action 52, client: kafka-3
action 52, topic: 1
action 52, key: 21
action 52, order of effects: 2
action 52, pause: WithoutForces
action 53, request: publish
action 53, client: kafka-1
action 53, topic: 1
action 53, codec: zstd
action 53, more messages: 2
action 53, key: abc
action 53, tombstone: yes
action 53, key #2: abc
action 53, tombstone #2: yes
action 53, key #3: abc
action 53, order of effects: 1
action 53, pause: Effects(0)
action 80, incident: a pair
action 80, direct replication: yes
action 80, luck with the store: 11
action 80, rounds: 2
action 80, round 1, actions meanwhile: 20
action 80, round 1.0, request: publish
action 80, round 1.0, topic: 1
action 80, round 1.0, messages: 2
action 80, round 1.0, key: 21
action 80, round 1.0, bytes: 30
action 80, round 1.0, delay ms: 1500
action 80, round 1.0, key #2: 21
action 80, round 1.0, bytes #2: 200
action 80, round 1.0, unforced: Some(Accepted)
action 80, round 1.0, order of effects: 1
action 80, round 1.0, pause: WithoutForces
action 80, round 1.1, request: work on jobs
action 80, round 1.1, client: topics-2
action 80, round 1.1, topic: 1
action 80, round 1.1, wait ms: 3
action 80, round 1.1, order of effects: 4
action 80, round 1.1, pause: WithoutForces
action 80, round 1.2, request: work on jobs
action 80, round 1.2, client: topics-2
action 80, round 1.2, step: fail
action 80, round 1.2, most: 3
action 80, round 1.2, lease ms: 20
action 80, round 1.2, wait ms: 3
action 80, round 1.2, pause: WithoutForces
action 80, round 1.3, request: work
action 80, round 1.3, step: fail
action 80, round 1.3, most: 1
action 80, round 1.3, wait ms: 3
action 80, round 1.3, order of effects: 1
