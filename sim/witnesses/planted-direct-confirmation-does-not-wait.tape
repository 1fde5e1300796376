# plimsoll-sim tape 2
# mutant planted-direct-confirmation-does-not-wait
# P18 after step 79
# a reply says that Done(Jobs, 1) = {1} of race:france is REPLICATED, and too few copies have it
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
action 67, incident: broken copy
action 67, copy: 2
action 67, how: hangs for changes
action 68, incident: power loss
action 68, at a later effect: yes
action 68, at a rare effect: yes
action 68, at: DropCache
action 69, request: transact
action 69, client: topics-1
action 69, topic: 1
action 69, key: abc
action 69, bytes: 30
action 69, topic #2: 1
action 69, messages #2: 4
action 69, key #2: 21
action 69, bytes #2: 30
action 69, delay ms #2: 5
action 69, key #3: abc
action 69, bytes #3: 200
action 69, delay ms #3: 1500
action 69, bytes #4: 30
action 69, key #5: abc
action 69, bytes #5: 30
action 69, delay ms #5: 5
action 69, replicated: yes
action 69, pause: WithoutForces
action 70, request: work on jobs
action 70, client: topics-2
action 70, queue: ByKey
action 70, topic: 1
action 70, order of effects: 3
action 70, pause: WithoutForces
action 71, request: share
action 71, client: kafka-2
action 71, queue: ByKey
action 71, step: fetch
action 72, request: work
action 72, client: topics-2
action 72, pause: WithoutForces
action 73, request: publish
action 73, client: topics-2
action 73, topic: 1
action 73, messages: 4
action 73, key: abc
action 73, delay ms: 1500
action 73, key #2: rare
action 73, bytes #2: 200
action 73, key #3: abc
action 73, delay ms #3: 5
action 73, key #4: abc
action 73, bytes #4: 30
action 73, replicated: yes
action 73, order of effects: 1
action 74, request: work on jobs
action 74, client: topics-2
action 74, step: fail
action 74, topic: 1
action 74, wait ms: 3
action 74, order of effects: 1
action 79, request: work on jobs
action 79, client: topics-2
action 79, queue: ByKey
action 79, step: fail
action 79, topic: 1
action 79, most: 3
action 79, lease ms: 20
action 79, order of effects: 2
action 79, pause: WithoutForces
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
action 80, round 1.1, most: 1
action 80, round 1.1, wait ms: 3
action 80, round 1.1, order of effects: 4
action 80, round 1.1, pause: WithoutForces
action 80, round 1.2, request: work on jobs
action 80, round 1.2, client: topics-2
action 80, round 1.2, step: fail
action 80, round 1.2, wait ms: 3
action 80, round 1.2, pause: WithoutForces
action 80, round 1.3, request: work
action 80, round 1.3, step: fail
action 80, round 1.3, most: 1
action 80, round 1.3, wait ms: 3
action 80, round 1.3, order of effects: 1
action 80, round 1.4, request: share jobs
action 80, round 1.4, client: topics-2
action 80, round 1.4, step: retry
action 80, round 1.4, order of effects: 1
action 80, round 1.4, pause: WithoutForces
action 80, round 1.5, request: share
action 80, round 1.5, client: kafka-3
action 80, round 1.5, queue: Stream
action 80, round 1.5, step: configure
action 80, round 1.5, order of effects: 1
action 80, round 1.5, pause: Effects(0)
action 80, round 1.6, request: work on jobs
action 80, round 1.6, queue: ByKey
action 80, round 1.6, step: fail
action 80, round 1.6, wait ms: 3
action 80, round 1.6, order of effects: 4
action 80, round 1.6, pause: WithoutForces
action 80, round 1.7, request: share
action 80, round 1.7, queue: Jobs
action 80, round 1.7, step: fetch
action 80, round 1.7, order of effects: 2
action 80, round 1.7, pause: Effects(5)
action 80, round 1.8, request: share
action 80, round 1.8, queue: Stream
action 80, round 1.8, step: heartbeat
action 80, round 1.9, request: work on jobs
action 80, round 1.9, client: topics-1
action 80, round 1.9, queue: ByKey
action 80, round 1.9, step: fail
action 80, round 1.9, topic: 1
action 80, round 1.9, most: 3
action 80, round 1.9, wait ms: 3
action 80, round 1.9, order of effects: 3
action 80, round 1.9, pause: Effects(5)
action 80, round 1.10, request: work on jobs
action 80, round 1.10, client: line-2
action 80, round 1.10, queue: ByKey
action 80, round 1.10, partition: 1
action 80, round 1.10, wait ms: 3
action 80, round 1.10, order of effects: 4
action 80, round 1.10, pause: WithoutForces
action 80, round 1.11, request: work
action 80, round 1.11, client: line-2
action 80, round 1.11, topic: 1
action 80, round 1.11, order of effects: 1
action 80, round 1.12, request: work
action 80, round 1.12, client: topics-2
action 80, round 1.12, step: reserve
action 80, round 1.12, topic: 1
action 80, round 1.12, wait ms: 3
action 80, round 1.12, order of effects: 4
action 80, round 1.12, pause: Effects(2)
action 80, round 1.13, request: consume in order
action 80, round 1.13, client: topics-1
action 80, round 1.13, most: 3
action 80, round 1.13, order of effects: 2
action 80, round 1.13, pause: WithoutForces
action 80, round 1.14, request: follow the leader
action 80, round 1.14, client: kafka-2
action 80, round 1.14, partition: 1
action 80, round 1.14, order of effects: 2
action 80, round 1.14, pause: WithoutForces
action 80, round 1.15, request: set a config
action 80, round 1.15, topic: 1
action 80, round 1.15, order of effects: 3
action 80, round 1.15, pause: WithoutForces
action 80, round 1.16, request: consume in order
action 80, round 1.16, client: topics-2
action 80, round 1.16, topic: 1
action 80, round 1.16, step: seek
action 80, round 1.16, offset: end
action 80, round 1.16, pause: Effects(1)
action 80, round 1.17, request: set a config
action 80, round 1.17, order of effects: 2
action 80, round 1.17, pause: WithoutForces
action 80, round 1.18, request: share
action 80, round 1.18, queue: Stream
action 80, round 1.18, step: acknowledge
action 80, round 1.19, request: publish
action 80, round 1.19, client: topics-2
action 80, round 1.19, key: 21
action 80, round 1.19, unforced: Some(Written)
action 80, round 1.19, order of effects: 1
action 80, round 1.19, pause: WithoutForces
action 80, round 1, then, actions meanwhile: 20
action 80, round 1, then.0, request: share jobs
action 80, round 1, then.0, client: topics-1
action 80, round 1, then.0, topic: 1
action 80, round 1, then.0, order of effects: 2
action 80, round 1, then.0, pause: WithoutForces
action 80, round 1, then.1, request: follow the leader
action 80, round 1, then.1, client: kafka-3
action 80, round 1, then.1, order of effects: 4
action 80, round 1, then.2, request: work on jobs
action 80, round 1, then.2, client: topics-2
action 80, round 1, then.2, order of effects: 4
action 80, round 1, then.2, pause: Effects(2)
action 80, round 1, then.3, request: share jobs
action 80, round 1, then.3, client: line-2
action 80, round 1, then.3, step: cancel
action 80, round 1, then.3, topic: 1
action 80, round 1, then.3, from the end: 3
action 80, round 1, then.3, order of effects: 4
action 80, round 1, then.3, pause: WithoutForces
action 80, round 1, then.4, request: work on jobs
action 80, round 1, then.4, client: topics-1
action 80, round 1, then.4, step: fail
action 80, round 1, then.4, order of effects: 3
action 80, round 1, then.4, pause: WithoutForces
action 80, round 1, then.5, request: consume in order
action 80, round 1, then.5, client: topics-1
action 80, round 1, then.5, partition: 1
action 80, round 1, then.5, most: 3
action 80, round 1, then.5, order of effects: 1
