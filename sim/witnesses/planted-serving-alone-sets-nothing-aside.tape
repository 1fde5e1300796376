# plimsoll-sim tape 2
# mutant planted-serving-alone-sets-nothing-aside
# P19 after step 142
# offset 3 of orders was only on the old primary, and is not set aside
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
action 80, incident: a pair
action 80, direct replication: yes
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
action 80, round 1.2, wait ms: 3
action 80, round 1.2, pause: WithoutForces
action 80, round 1.3, request: work
action 80, round 1.3, step: fail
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
action 80, round 1, then.6, request: publish
action 80, round 1, then.6, client: topics-1
action 80, round 1, then.6, topic: 1
action 80, round 1, then.6, key: abc
action 80, round 1, then.6, delay ms: 5
action 80, round 1, then.6, order of effects: 3
action 80, round 1, then.6, pause: WithoutForces
action 80, round 1, then.7, request: work
action 80, round 1, then.7, client: topics-2
action 80, round 1, then.7, pause: PrimaryOnly
action 80, round 1, then.8, request: consume in order
action 80, round 1, then.8, client: line-2
action 80, round 1, then.8, most: 3
action 80, round 1, then.8, order of effects: 2
action 80, round 1, then.8, pause: Effects(0)
action 80, round 1, then.9, request: share
action 80, round 1, then.9, queue: ByKey
action 80, round 1, then.9, order of effects: 3
action 80, round 1, then.9, pause: Effects(2)
action 80, round 1, then.10, request: work on jobs
action 80, round 1, then.10, step: fail
action 80, round 1, then.10, topic: 1
action 80, round 1, then.10, most: 3
action 80, round 1, then.10, order of effects: 1
action 80, round 1, then.11, request: work on jobs
action 80, round 1, then.11, client: topics-2
action 80, round 1, then.11, order of effects: 2
action 80, round 1, then.11, pause: Effects(1)
action 80, round 1, then.12, request: share
action 80, round 1, then.12, client: kafka-2
action 80, round 1, then.12, queue: Stream
action 80, round 1, then.12, step: acknowledge
action 80, round 1, then.12, order of effects: 3
action 80, round 1, then.12, pause: Effects(5)
action 80, round 1, then.13, request: work on jobs
action 80, round 1, then.13, client: topics-1
action 80, round 1, then.13, step: reserve
action 80, round 1, then.13, topic: 1
action 80, round 1, then.13, order of effects: 3
action 80, round 1, then.13, pause: Effects(0)
action 80, round 1, then.14, request: work
action 80, round 1, then.14, step: fail
action 80, round 1, then.14, topic: 1
action 80, round 1, then.14, most: 3
action 80, round 1, then.14, wait ms: 3
action 80, round 1, then.14, order of effects: 2
action 80, round 1, then.14, pause: WithoutForces
action 80, round 1, then.15, request: work
action 80, round 1, then.15, order of effects: 4
action 80, round 1, then.15, pause: WithoutForces
action 80, round 1, then.16, request: share
action 80, round 1, then.16, queue: Stream
action 80, round 1, then.16, step: renew
action 80, round 1, then.16, order of effects: 4
action 80, round 1, then.16, pause: Effects(0)
action 80, round 1, then.17, request: read
action 80, round 1, then.17, client: line-2
action 80, round 1, then.17, topic: 1
action 80, round 1, then.17, most: 3
action 80, round 1, then.17, order of effects: 4
action 80, round 1, then.17, pause: Effects(2)
action 80, round 1, then.18, request: work on jobs
action 80, round 1, then.18, client: topics-1
action 80, round 1, then.18, queue: ByKey
action 80, round 1, then.18, step: fail
action 80, round 1, then.18, order of effects: 1
action 80, round 1, then.18, pause: WithoutForces
action 80, round 1, then.19, request: work
action 80, round 1, then.19, order of effects: 4
action 80, round 1, then.19, pause: WithoutForces
action 80, round 1, then, what happens: the primary is cut off
action 80, round 1, then, the store: Fails
action 80, round 1, then, alone.0, request: work on jobs
action 80, round 1, then, alone.0, order of effects: 3
action 80, round 1, then, alone.0, pause: WithoutForces
action 80, round 1, then, alone.1, request: work on jobs
action 80, round 1, then, alone.1, client: topics-1
action 80, round 1, then, alone.1, order of effects: 2
action 80, round 1, then, alone.1, pause: WithoutForces
action 80, round 1, then, alone.2, request: consume in order
action 80, round 1, then, alone.2, order of effects: 2
action 80, round 1, then, alone.2, pause: Effects(1)
action 80, round 1, then, alone.3, request: publish
action 80, round 1, then, alone.3, client: line-2
action 80, round 1, then, alone.3, key: 21
action 80, round 1, then, alone.3, pause: WithoutForces
action 80, round 1, then, alone.4, request: share jobs
action 80, round 1, then, alone.4, client: line-2
action 80, round 1, then, alone.4, most: 1
action 80, round 1, then, alone.4, wait ms: 3
action 80, round 1, then, alone.4, order of effects: 1
action 80, round 1, then, alone.4, pause: PrimaryOnly
action 80, round 1, then, it serves alone: yes
action 80, round 1, then, the partner loses power: yes
action 80, round 1, then, within so many changes: 400
action 80, round 1, then, after: 77
action 80, round 1, then, the partner, the data directory itself: lost
action 80, round 1, then, the partner, the data directory itself #2: lost
