# plimsoll-sim tape 2
# mutant planted-direct-delivers-unreplicated
# P18 after step 122
# a reply says that offset 2 of orders#0 is REPLICATED, and too few copies have it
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
action 2, incident: a pair
action 2, direct replication: yes
action 2, the partner loses power: yes
action 2, the partner, the data directory itself #2: lost
action 2, rounds: 4
action 2, round 1, actions meanwhile: 20
action 2, round 1.1, request: consume in order
action 2, round 1.1, step: fetch
action 2, round 1.1, most: 3
action 2, round 1.1, order of effects: 4
action 2, round 1.1, pause: PrimaryOnly
action 2, round 1.2, request: share
action 2, round 1.2, pause: WithoutForces
action 2, round 1.3, request: publish
action 2, round 1.3, topic: 1
action 2, round 1.3, key: foobar
action 2, round 1.3, delay ms: 100
action 2, round 1.3, order of effects: 4
action 2, round 1.3, pause: WithoutForces
action 2, round 1.4, request: publish
action 2, round 1.4, topic: 1
action 2, round 1.4, messages: 4
action 2, round 1.4, delay ms: 100
action 2, round 1.4, bytes #3: 200
action 2, round 1.4, replicated: yes
action 2, round 1.4, order of effects: 1
action 2, round 1.4, pause: WithoutForces
action 2, round 1.5, request: follow the leader
action 2, round 1.5, client: kafka-2
action 2, round 1.5, order of effects: 2
action 2, round 1.5, pause: WithoutForces
action 2, round 1.6, request: set a record rule
action 2, round 1.6, topic: 1
action 2, round 1.7, request: publish
action 2, round 1.7, client: topics-1
action 2, round 1.7, partition: 1
action 2, round 1.7, key: abc
action 2, round 1.7, bytes: 30
action 2, round 1.7, order of effects: 4
action 2, round 1.7, pause: PrimaryOnly
action 2, round 1.8, request: work on jobs
action 2, round 1.8, client: topics-1
action 2, round 1.8, topic: 1
action 2, round 1.8, order of effects: 4
action 2, round 1.8, pause: WithoutForces
action 2, round 1.9, request: work
action 2, round 1.9, client: topics-2
action 2, round 1.9, step: fail
action 2, round 1.9, topic: 1
action 2, round 1.9, wait ms: 3
action 2, round 1.9, order of effects: 1
action 2, round 1.9, pause: WithoutForces
action 2, round 1.10, request: consume in order
action 2, round 1.10, client: topics-1
action 2, round 1.10, step: fetch
action 2, round 1.10, most: 3
action 2, round 1.10, order of effects: 1
action 2, round 1.10, pause: WithoutForces
action 2, round 1.11, request: work on jobs
action 2, round 1.11, client: topics-2
action 2, round 1.11, queue: ByKey
action 2, round 1.11, step: cancel
action 2, round 1.11, topic: 1
action 2, round 1.11, order of effects: 4
action 2, round 1.11, pause: WithoutForces
action 2, round 1.12, request: share
action 2, round 1.13, request: work on jobs
action 2, round 1.13, client: line-2
action 2, round 1.13, queue: ByKey
action 2, round 1.13, step: state
action 2, round 1.13, pause: WithoutForces
action 2, round 1.14, request: work on jobs
action 2, round 1.14, client: topics-2
action 2, round 1.14, queue: ByKey
action 2, round 1.14, step: reserve
action 2, round 1.14, topic: 1
action 2, round 1.14, wait ms: 3
action 2, round 1.14, pause: WithoutForces
action 2, round 1.15, request: share
action 2, round 1.15, queue: Jobs
action 2, round 1.15, step: acknowledge
action 2, round 1.16, request: share
action 2, round 1.16, client: kafka-2
action 2, round 1.16, step: acknowledge
action 2, round 1.16, order of effects: 4
action 2, round 1.16, pause: WithoutForces
action 2, round 1.17, request: work
action 2, round 1.17, client: topics-1
action 2, round 1.17, topic: 1
action 2, round 1.17, wait ms: 3
action 2, round 1.17, order of effects: 4
action 2, round 1.17, pause: WithoutForces
action 2, round 1.18, request: consume in order
action 2, round 1.18, client: topics-1
action 2, round 1.18, topic: 1
action 2, round 1.18, most: 1
action 2, round 1.18, order of effects: 2
action 2, round 1.18, pause: WithoutForces
action 2, round 1.19, request: consume in order
action 2, round 1.19, topic: 1
action 2, round 1.19, most: 3
action 2, round 1.19, order of effects: 1
action 2, round 1, a quiet minute: yes
action 2, round 1, then, actions meanwhile: 20
action 2, round 1, then.0, request: publish
action 2, round 1, then.0, client: kafka-3
action 2, round 1, then.0, topic: 1
action 2, round 1, then.0, codec: gzip
action 2, round 1, then.0, key: 21
action 2, round 1, then.0, tombstone: yes
action 2, round 1, then.0, replicated: yes
action 2, round 1, then.0, pause: Effects(0)
action 2, round 1, then.1, request: transact
action 2, round 1, then.1, topic: 1
action 2, round 1, then.1, bytes: 30
action 2, round 1, then.1, delay ms: 100
action 2, round 1, then.1, topic #2: 1
action 2, round 1, then.1, key #2: 21
action 2, round 1, then.1, bytes #2: 30
action 2, round 1, then.1, delay ms #2: 100
action 2, round 1, then.1, finishes: yes
action 2, round 1, then.1, partition: 1
action 2, round 1, then.1, replicated: yes
action 2, round 1, then.1, pause: WithoutForces
action 2, round 1, then.2, request: work
action 2, round 1, then.2, partition: 1
action 2, round 1, then.2, order of effects: 3
action 2, round 1, then.2, pause: WithoutForces
action 2, round 1, then.3, request: share
action 2, round 1, then.3, step: acknowledge
action 2, round 1, then.3, most: 1
action 2, round 1, then.3, order of effects: 3
action 2, round 1, then.3, pause: WithoutForces
action 2, round 1, then.4, request: follow the leader
action 2, round 1, then.4, client: kafka-2
action 2, round 1, then.4, pause: WithoutForces
action 2, round 1, then.5, request: share
action 2, round 1, then.5, client: kafka-2
action 2, round 1, then.5, queue: Stream
action 2, round 1, then.5, order of effects: 1
action 2, round 1, then.5, pause: WithoutForces
action 2, round 1, then.6, request: work
action 2, round 1, then.6, client: topics-1
action 2, round 1, then.6, topic: 1
action 2, round 1, then.6, order of effects: 2
action 2, round 1, then.6, pause: WithoutForces
action 2, round 1, then.7, request: transact
action 2, round 1, then.7, client: topics-2
action 2, round 1, then.7, topic: 1
action 2, round 1, then.7, key: foobar
action 2, round 1, then.7, bytes: 30
action 2, round 1, then.7, key #2: 21
action 2, round 1, then.7, replicated: yes
action 2, round 1, then.7, order of effects: 2
action 2, round 1, then.7, pause: Milliseconds(1200)
action 2, round 1, then.8, request: publish
action 2, round 1, then.8, client: kafka-2
action 2, round 1, then.8, topic: 1
action 2, round 1, then.8, messages: 2
action 2, round 1, then.8, codec: gzip
action 2, round 1, then.8, more messages: 2
action 2, round 1, then.8, key: abc
action 2, round 1, then.8, bytes: 200
action 2, round 1, then.8, delay ms: 5
action 2, round 1, then.8, bytes #2: 200
action 2, round 1, then.8, delay ms #2: 5
action 2, round 1, then.8, key #3: 21
action 2, round 1, then.8, bytes #3: 30
action 2, round 1, then.8, key #4: abc
action 2, round 1, then.8, tombstone #3: yes
action 2, round 1, then.8, replicated: yes
action 2, round 1, then.8, pause: WithoutForces
action 2, round 1, then.9, request: follow the leader
action 2, round 1, then.9, partition: 1
action 2, round 1, then.9, order of effects: 2
action 2, round 1, then.9, pause: WithoutForces
action 2, round 1, then.10, request: share
action 2, round 1, then.10, client: kafka-2
action 2, round 1, then.10, queue: Stream
action 2, round 1, then.11, request: work on jobs
action 2, round 1, then.11, client: topics-1
action 2, round 1, then.11, step: reserve
action 2, round 1, then.11, topic: 1
action 2, round 1, then.11, most: 3
action 2, round 1, then.11, lease ms: 20
action 2, round 1, then.11, pause: WithoutForces
action 2, round 1, then.12, request: work on jobs
action 2, round 1, then.12, queue: ByKey
action 2, round 1, then.12, step: fail
action 2, round 1, then.12, topic: 1
action 2, round 1, then.12, most: 3
action 2, round 1, then.12, order of effects: 4
action 2, round 1, then.12, pause: WithoutForces
action 2, round 1, then.13, request: share
action 2, round 1, then.13, client: kafka-2
action 2, round 1, then.13, queue: Stream
action 2, round 1, then.14, request: share
action 2, round 1, then.14, client: kafka-2
action 2, round 1, then.15, request: work on jobs
action 2, round 1, then.15, client: line-2
action 2, round 1, then.15, partition: 1
action 2, round 1, then.15, order of effects: 3
action 2, round 1, then.15, pause: WithoutForces
action 2, round 1, then.16, request: work on jobs
action 2, round 1, then.16, client: topics-1
action 2, round 1, then.16, step: fail
action 2, round 1, then.16, order of effects: 3
action 2, round 1, then.16, pause: WithoutForces
action 2, round 1, then.17, request: transact
action 2, round 1, then.17, client: topics-1
action 2, round 1, then.17, topic: 1
action 2, round 1, then.17, messages: 4
action 2, round 1, then.17, key #2: abc
action 2, round 1, then.17, key #3: abc
action 2, round 1, then.17, tombstone #2: yes
action 2, round 1, then.17, bytes #3: 30
action 2, round 1, then.17, delay ms #3: 100
action 2, round 1, then.17, topic #2: 1
action 2, round 1, then.17, messages #2: 2
action 2, round 1, then.17, bytes #4: 30
action 2, round 1, then.17, key #6: rare
action 2, round 1, then.17, finishes: yes
action 2, round 1, then.17, order of effects: 3
action 2, round 1, then.17, pause: WithoutForces
action 2, round 1, then.18, request: consume in order
action 2, round 1, then.18, topic: 1
action 2, round 1, then.18, step: too far
action 2, round 1, then.18, seeks: yes
action 2, round 1, then.18, order of effects: 1
action 2, round 1, then.18, pause: Effects(2)
action 2, round 1, then.19, request: publish
action 2, round 1, then.19, client: topics-2
action 2, round 1, then.19, topic: 1
action 2, round 1, then.19, key: 21
action 2, round 1, then.19, pause: Milliseconds(60)
action 2, round 1, then, what happens: the primary freezes
action 2, round 1, then, the return, actions meanwhile: 20
action 2, round 1, then, the return.0, request: follow the leader
action 2, round 1, then, the return.0, order of effects: 1
action 2, round 1, then, the return.0, pause: Milliseconds(1200)
action 2, round 1, then, the return.1, request: work
action 2, round 1, then, the return.1, client: topics-1
action 2, round 1, then, the return.1, pause: WithoutForces
action 2, round 1, then, the return.2, request: share
action 2, round 1, then, the return.2, step: acknowledge
action 2, round 1, then, the return.2, pause: WithoutForces
action 2, round 1, then, the return.3, request: share
action 2, round 1, then, the return.3, queue: Stream
action 2, round 1, then, the return.3, order of effects: 3
action 2, round 1, then, the return.3, pause: OneIsLate
action 2, round 1, then, the return.3, effects before it: 7
action 2, round 1, then, the return.4, request: work
action 2, round 1, then, the return.4, client: topics-2
action 2, round 1, then, the return.4, topic: 1
action 2, round 1, then, the return.4, most: 1
action 2, round 1, then, the return.4, lease ms: 20
action 2, round 1, then, the return.4, order of effects: 1
action 2, round 1, then, the return.4, pause: WithoutForces
action 2, round 1, then, the return.5, request: work on jobs
action 2, round 1, then, the return.5, step: reserve
action 2, round 1, then, the return.5, pause: PrimaryOnly
action 2, round 1, then, the return.6, request: work on jobs
action 2, round 1, then, the return.6, client: topics-2
action 2, round 1, then, the return.6, queue: ByKey
action 2, round 1, then, the return.6, step: fail
action 2, round 1, then, the return.6, topic: 1
action 2, round 1, then, the return.6, most: 1
action 2, round 1, then, the return.6, lease ms: 20
action 2, round 1, then, the return.6, order of effects: 4
action 2, round 1, then, the return.6, pause: WithoutForces
action 2, round 1, then, the return.7, request: work
action 2, round 1, then, the return.7, lease ms: 20
action 2, round 1, then, the return.7, order of effects: 1
action 2, round 1, then, the return.7, pause: WithoutForces
action 2, round 1, then, the return.8, request: set a record rule
action 2, round 1, then, the return.8, client: kafka-3
action 2, round 1, then, the return.8, order of effects: 4
action 2, round 1, then, the return.8, pause: WithoutForces
action 2, round 1, then, the return.9, request: share
action 2, round 1, then, the return.9, client: kafka-3
action 2, round 1, then, the return.9, queue: Stream
action 2, round 1, then, the return.9, step: heartbeat
action 2, round 1, then, the return.10, request: purge
action 2, round 1, then, the return.10, topic: 1
action 2, round 1, then, the return.10, pause: WithoutForces
action 2, round 1, then, the return.11, request: work on jobs
action 2, round 1, then, the return.11, step: fail
action 2, round 1, then, the return.11, topic: 1
action 2, round 1, then, the return.11, order of effects: 1
action 2, round 1, then, the return.11, pause: WithoutForces
action 2, round 1, then, the return.12, request: share
action 2, round 1, then, the return.12, most: 3
action 2, round 1, then, the return.12, order of effects: 4
action 2, round 1, then, the return.13, request: publish
action 2, round 1, then, the return.13, client: topics-1
action 2, round 1, then, the return.13, messages: 4
action 2, round 1, then, the return.13, key: abc
action 2, round 1, then, the return.13, bytes: 30
action 2, round 1, then, the return.13, key #2: abc
action 2, round 1, then, the return.13, bytes #2: 30
action 2, round 1, then, the return.13, key #3: foobar
action 2, round 1, then, the return.13, bytes #3: 200
action 2, round 1, then, the return.13, delay ms #4: 100
action 2, round 1, then, the return.13, order of effects: 4
action 2, round 1, then, the return.13, pause: WithoutForces
action 2, round 1, then, the return.14, request: consume in order
action 2, round 1, then, the return.14, client: topics-2
action 2, round 1, then, the return.14, partition: 1
action 2, round 1, then, the return.14, most: 3
action 2, round 1, then, the return.14, order of effects: 3
action 2, round 1, then, the return.14, pause: WithoutForces
action 2, round 1, then, the return.15, request: share
action 2, round 1, then, the return.15, client: kafka-3
action 2, round 1, then, the return.15, queue: ByKey
action 2, round 1, then, the return.15, step: renew
action 2, round 1, then, the return.15, order of effects: 1
action 2, round 1, then, the return.15, pause: Milliseconds(4)
