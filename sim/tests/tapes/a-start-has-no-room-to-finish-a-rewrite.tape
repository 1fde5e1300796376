# plimsoll-sim tape 2
# Compaction stood still until the next start
plan, line: yes
plan, kafka: yes
plan, compaction: yes
plan, groups: yes
plan, kafka-groups: yes
plan, queues: yes
plan, jobs: yes
plan, store: yes
plan, takeover: yes
plan, repair: yes
plan, sessions: yes
plan, kafka-txns: yes
plan, power-loss: yes
plan, io-error: yes
plan, broken-copy: yes
plan, lost-disk: yes
plan, an object store: yes
plan, file system: ext4
plan, a pair: yes
plan, fragile starts: yes
plan, favourite action: 10
plan, actions: 200
plan, sector bytes: 4096
plan, segment bytes: 2048
plan, journal bytes: 4096
plan, fetch bytes: 300
plan, disk full retry ms: 50
plan, compact by default: yes
plan, a long name: yes
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 20
plan, topic 0, compact max lag ms: 500
plan, topic 0, visible when replicated: yes
plan, topic 0, luck with the store: 36
beginning, start 1, at one of the rarest effects: Some(PowerLoss)
action 8, request: follow the leader
action 8, order of effects: 4
action 9, incident: broken copy
action 14, request: consume in order
action 14, step: fetch
action 14, order of effects: 4
action 14, pause: Effects(1)
action 15, request: transact in Kafka
action 15, takes any id: yes
action 15, id: kafka-2
action 15, order of effects: 4
action 20, request: publish
action 20, client: line-2
action 20, key: abc
action 20, replicated: yes
action 20, order of effects: 4
action 20, pause: Effects(1)
action 21, request: transact in Kafka
action 21, client: kafka-3
action 21, timeout ms: 3000
action 21, pause: Effects(0)
action 54, request: publish
action 54, client: kafka-1
action 54, pause: Effects(5)
action 55, request: transact in Kafka
action 62, request: transact in Kafka
action 63, request: follow the leader
action 64, request: consume a partition
action 64, order of effects: 4
action 64, pause: Effects(5)
action 68, request: follow the leader
action 69, request: follow the leader
action 74, request: consume as a member
action 76, incident: a pair
action 76, luck with the store: 33
action 76, the partner loses power: yes
action 76, within so many changes: 8
action 76, after: 7
action 76, the partner, the data directory itself: lost
action 76, rounds: 2
action 76, round 1, actions meanwhile: 20
action 76, round 1.0, request: work
action 76, round 1.0, wait ms: 3
action 76, round 1.0, order of effects: 4
action 76, round 1.0, pause: Milliseconds(60)
action 76, round 1.1, request: follow the leader
action 76, round 1.1, session: continues
action 76, round 1.1, pause: Effects(0)
action 76, round 1.2, request: work on jobs
action 76, round 1.2, step: reserve
action 76, round 1.2, order of effects: 1
action 76, round 1.2, pause: PrimaryOnly
action 76, round 1.3, request: work
action 76, round 1.3, step: fail
action 76, round 1.3, pause: Effects(5)
action 76, round 1.4, request: transact in Kafka
action 76, round 1.4, client: kafka-2
action 76, round 1.4, order of effects: 3
action 76, round 1.4, pause: OneIsLate
action 76, round 1.4, effects before it: 7
action 76, round 1.5, request: transact in Kafka
action 76, round 1.5, client: kafka-3
action 76, round 1.5, order of effects: 2
action 76, round 1.6, request: delete a group
action 76, round 1.6, order of effects: 2
action 76, round 1.7, request: transact in Kafka
action 76, round 1.7, client: kafka-2
action 76, round 1.7, messages: 4
action 76, round 1.7, key: 21
action 76, round 1.7, tombstone: yes
action 76, round 1.7, key #2: 21
action 76, round 1.7, bytes: 30
action 76, round 1.7, key #3: abc
action 76, round 1.7, tombstone #3: yes
action 76, round 1.7, key #4: rare
action 76, round 1.7, tombstone #4: yes
action 76, round 1.7, order of effects: 3
action 76, round 1.8, request: consume as a member
action 76, round 1.8, client: kafka-3
action 76, round 1.8, step: rejoin
action 76, round 1.8, order of effects: 4
action 76, round 1.9, request: follow the leader
action 76, round 1.9, order of effects: 3
action 76, round 1.9, pause: PrimaryOnly
action 76, round 1.10, request: transact in Kafka
action 76, round 1.10, pause: Effects(0)
action 76, round 1.11, request: set a record rule
action 76, round 1.12, request: follow the leader
action 76, round 1.12, client: kafka-2
action 76, round 1.12, order of effects: 1
action 76, round 1.12, pause: OneIsLate
action 76, round 1.12, effects before it: 2
action 76, round 1.13, request: transact in Kafka
action 76, round 1.13, messages: 4
action 76, round 1.13, key: abc
action 76, round 1.13, bytes: 200
action 76, round 1.13, key #2: 21
action 76, round 1.13, bytes #2: 200
action 76, round 1.13, key #3: 21
action 76, round 1.13, bytes #3: 30
action 76, round 1.13, key #4: abc
action 76, round 1.13, tombstone #4: yes
action 76, round 1.13, order of effects: 1
action 76, round 1.13, pause: PrimaryOnly
action 76, round 1.14, request: transact in Kafka
action 76, round 1.15, request: work
action 76, round 1.15, order of effects: 2
action 76, round 1.15, pause: Effects(5)
action 76, round 1.16, request: transact in Kafka
action 76, round 1.17, request: follow the leader
action 76, round 1.17, client: kafka-2
action 76, round 1.17, order of effects: 4
action 76, round 1.18, request: transact in Kafka
action 76, round 1.18, order of effects: 1
action 76, round 1.18, pause: Effects(5)
action 76, round 1.19, request: transact in Kafka
action 76, round 1.19, client: kafka-2
action 76, round 1.19, order of effects: 2
action 76, round 1, then, actions meanwhile: 20
action 76, round 1, then.0, request: transact in Kafka
action 76, round 1, then.0, producer: restarts
action 76, round 1, then.0, timeout ms: 50
action 76, round 1, then.0, order of effects: 2
action 76, round 1, then.0, pause: WithoutForces
action 76, round 1, then.1, request: work
action 76, round 1, then.1, order of effects: 4
action 76, round 1, then.1, pause: PrimaryOnly
action 76, round 1, then.2, request: follow the leader
action 76, round 1, then.2, client: kafka-3
action 76, round 1, then.2, session: continues
action 76, round 1, then.2, order of effects: 1
action 76, round 1, then.2, pause: Effects(5)
action 76, round 1, then.3, request: consume as a member
action 76, round 1, then.4, request: publish
action 76, round 1, then.4, messages: 4
action 76, round 1, then.4, key: abc
action 76, round 1, then.4, tombstone: yes
action 76, round 1, then.4, key #2: abc
action 76, round 1, then.4, bytes #2: 200
action 76, round 1, then.4, key #4: foobar
action 76, round 1, then.4, replicated: yes
action 76, round 1, then.4, order of effects: 2
action 76, round 1, then.5, request: consume in order
action 76, round 1, then.5, order of effects: 2
action 76, round 1, then.5, pause: WithoutForces
action 76, round 1, then.6, request: work on jobs
action 76, round 1, then.6, client: line-2
action 76, round 1, then.6, queue: ByKey
action 76, round 1, then.6, step: fail
action 76, round 1, then.6, wait ms: 3
action 76, round 1, then.6, order of effects: 1
action 76, round 1, then.6, pause: WithoutForces
action 76, round 1, then.7, request: consume as a member
action 76, round 1, then.7, client: kafka-2
action 76, round 1, then.7, step: heartbeat
action 76, round 1, then.7, order of effects: 4
action 76, round 1, then.7, pause: Effects(1)
action 76, round 1, then.8, request: work on jobs
action 76, round 1, then.8, step: fail
action 76, round 1, then.8, order of effects: 2
action 76, round 1, then.8, pause: Effects(2)
action 76, round 1, then.9, request: transact in Kafka
action 76, round 1, then.9, step: offset
action 76, round 1, then.9, offset: near the end
action 76, round 1, then.9, order of effects: 1
action 76, round 1, then.9, pause: Effects(5)
action 76, round 1, then.10, request: work
action 76, round 1, then.10, client: line-2
action 76, round 1, then.10, most: 3
action 76, round 1, then.10, order of effects: 3
action 76, round 1, then.10, pause: OneIsLate
action 76, round 1, then.10, effects before it: 4
action 76, round 1, then.11, request: transact in Kafka
action 76, round 1, then.11, client: kafka-2
action 76, round 1, then.11, order of effects: 3
action 76, round 1, then.11, pause: Milliseconds(4)
action 76, round 1, then.12, request: follow the leader
action 76, round 1, then.12, session: continues
action 76, round 1, then.12, order of effects: 4
action 76, round 1, then.13, request: consume as a member
action 76, round 1, then.13, order of effects: 3
action 76, round 1, then.13, pause: WithoutForces
action 76, round 1, then.14, request: follow the leader
action 76, round 1, then.14, session: continues
action 76, round 1, then.14, order of effects: 3
action 76, round 1, then.14, pause: Effects(0)
action 76, round 1, then.15, request: work on jobs
action 76, round 1, then.15, order of effects: 4
action 76, round 1, then.15, pause: Effects(0)
action 76, round 1, then.16, request: consume as a member
action 76, round 1, then.16, client: kafka-2
action 76, round 1, then.17, request: work on jobs
action 76, round 1, then.17, queue: ByKey
action 76, round 1, then.17, step: fail
action 76, round 1, then.17, most: 3
action 76, round 1, then.17, wait ms: 3
action 76, round 1, then.17, order of effects: 2
action 76, round 1, then.17, pause: Effects(5)
action 76, round 1, then.18, request: work on jobs
action 76, round 1, then.18, queue: ByKey
action 76, round 1, then.18, step: reject
action 76, round 1, then.18, order of effects: 1
action 76, round 1, then.18, pause: Milliseconds(4)
action 76, round 1, then.19, request: follow the leader
action 76, round 1, then, what happens: the store fails for both
action 76, round 1, then, only for changes: yes
action 76, round 2, actions meanwhile: 0
action 76, round 2, a quiet minute: yes
action 76, round 2, then, actions meanwhile: 0
action 76, round 2, then, what happens: the primary is lost
action 76, round 2, then, how: Kill
action 76, round 2, then, the return, actions meanwhile: 5
action 76, round 2, then, the return.0, request: poll
action 76, round 2, then, the return.0, client: kafka-3
action 76, round 2, then, the return.0, wait ms: 3
action 76, round 2, then, the return.0, uncommitted: yes
action 76, round 2, then, the return.0, session: continues
action 76, round 2, then, the return.0, order of effects: 2
action 76, round 2, then, the return.0, pause: Milliseconds(4)
action 76, round 2, then, the return.1, request: follow the leader
action 76, round 2, then, the return.1, session: continues
action 76, round 2, then, the return.1, order of effects: 4
action 76, round 2, then, the return.2, request: work
action 76, round 2, then, the return.2, lease ms: 20
action 76, round 2, then, the return.2, order of effects: 4
action 76, round 2, then, the return.2, pause: Milliseconds(60)
action 76, round 2, then, the return.3, request: work on jobs
action 76, round 2, then, the return.3, queue: ByKey
action 76, round 2, then, the return.3, step: fail
action 76, round 2, then, the return.4, request: follow the leader
action 76, round 2, then, the return.4, client: kafka-2
action 76, round 2, then, the return.4, order of effects: 4
action 76, round 2, then, the return.4, pause: Effects(2)
action 103, request: transact in Kafka
action 103, pause: PrimaryOnly
action 106, request: transact in Kafka
action 106, client: kafka-3
action 106, order of effects: 2
action 108, request: transact in Kafka
action 125, incident: displaced copy
action 129, request: transact in Kafka
action 129, client: kafka-3
action 129, order of effects: 3
action 129, pause: Effects(2)
action 135, request: work
action 135, order of effects: 2
action 135, pause: Effects(2)
action 139, request: work on jobs
action 139, client: line-2
action 139, queue: ByKey
action 139, step: fail
action 139, most: 1
action 139, order of effects: 4
action 139, pause: Milliseconds(4)
action 141, incident: a pair
action 141, luck with the store: 15
action 141, rounds: 2
action 141, round 1, actions meanwhile: 0
action 141, round 1, then, actions meanwhile: 20
action 141, round 1, then.0, request: transact in Kafka
action 141, round 1, then.0, step: offset
action 141, round 1, then.0, offset: end
action 141, round 1, then.0, order of effects: 3
action 141, round 1, then.0, pause: PrimaryOnly
action 141, round 1, then.1, request: work
action 141, round 1, then.1, client: line-2
action 141, round 1, then.1, step: claim
action 141, round 1, then.1, most: 1
action 141, round 1, then.1, order of effects: 3
action 141, round 1, then.1, pause: Milliseconds(4)
action 141, round 1, then.2, request: consume as a member
action 141, round 1, then.2, step: leave
action 141, round 1, then.2, order of effects: 1
action 141, round 1, then.2, pause: Milliseconds(4)
action 141, round 1, then.3, request: work
action 141, round 1, then.3, wait ms: 3
action 141, round 1, then.4, request: follow the leader
action 141, round 1, then.4, order of effects: 1
action 141, round 1, then.5, request: follow the leader
action 141, round 1, then.5, client: kafka-3
action 141, round 1, then.5, order of effects: 2
action 141, round 1, then.5, pause: PrimaryOnly
action 141, round 1, then.6, request: follow the leader
action 141, round 1, then.6, client: kafka-3
action 141, round 1, then.6, pause: PrimaryOnly
action 141, round 1, then.7, request: consume a partition
action 141, round 1, then.7, order of effects: 3
action 141, round 1, then.7, pause: Effects(5)
action 141, round 1, then.8, request: follow the leader
action 141, round 1, then.8, client: kafka-2
action 141, round 1, then.8, session: continues
action 141, round 1, then.8, order of effects: 4
action 141, round 1, then.8, pause: WithoutForces
action 141, round 1, then.9, request: work
action 141, round 1, then.9, order of effects: 2
action 141, round 1, then.9, pause: WithoutForces
action 141, round 1, then.10, request: consume a partition
action 141, round 1, then.10, order of effects: 3
action 141, round 1, then.10, pause: PrimaryOnly
action 141, round 1, then.11, request: work on jobs
action 141, round 1, then.11, client: line-2
action 141, round 1, then.11, step: cancel
action 141, round 1, then.11, from the end: 5
action 141, round 1, then.12, request: transact in Kafka
action 141, round 1, then.12, client: kafka-3
action 141, round 1, then.12, order of effects: 4
action 141, round 1, then.13, request: follow the leader
action 141, round 1, then.13, client: kafka-3
action 141, round 1, then.13, session: continues
action 141, round 1, then.13, order of effects: 3
action 141, round 1, then.13, pause: Effects(1)
action 141, round 1, then.14, request: work on jobs
action 141, round 1, then.14, queue: ByKey
action 141, round 1, then.14, step: reject
action 141, round 1, then.14, lease ms: 20
action 141, round 1, then.14, wait ms: 3
action 141, round 1, then.14, order of effects: 4
action 141, round 1, then.15, request: follow the leader
action 141, round 1, then.15, client: kafka-2
action 141, round 1, then.15, session: continues
action 141, round 1, then.15, pause: OneIsLate
action 141, round 1, then.15, effects before it: 9
action 141, round 1, then.16, request: consume a partition
action 141, round 1, then.16, client: kafka-3
action 141, round 1, then.16, requires stable offsets: yes
action 141, round 1, then.16, pause: WithoutForces
action 141, round 1, then.17, request: follow the leader
action 141, round 1, then.17, client: kafka-3
action 141, round 1, then.17, session: continues
action 141, round 1, then.17, order of effects: 4
action 141, round 1, then.18, request: consume as a member
action 141, round 1, then.18, step: old generation
action 141, round 1, then.18, order of effects: 2
action 141, round 1, then.19, request: publish
action 141, round 1, then.19, key: 21
action 141, round 1, then.19, bytes: 30
action 141, round 1, then.19, delay ms: 5
action 141, round 1, then.19, replicated: yes
action 141, round 1, then.19, order of effects: 2
action 141, round 1, then.19, pause: WithoutForces
action 141, round 1, then, the partner loses power: yes
action 141, round 1, then, within so many changes: 400
action 141, round 1, then, after: 220
action 141, round 1, then, the return, the partner loses power: yes
action 141, round 1, then, the return, within so many changes: 100
action 141, round 1, then, the return, after: 95
action 141, round 2.0, request: follow the leader
action 141, round 2.0, session: continues
action 141, round 2.0, order of effects: 4
action 141, round 2.0, pause: OneIsLate
action 141, round 2.0, effects before it: 1
action 141, round 2.1, request: poll
action 141, round 2.1, offset: end
action 141, round 2.1, uncommitted: yes
action 141, round 2.1, session: continues
action 141, round 2.1, order of effects: 4
action 141, round 2.1, pause: Effects(1)
action 141, round 2.2, request: follow the leader
action 141, round 2.2, pause: Effects(2)
action 141, round 2.3, request: look at commits
action 141, round 2.3, client: kafka-2
action 141, round 2.3, pause: Milliseconds(1200)
action 141, round 2.4, request: follow the leader
action 141, round 2.4, client: kafka-2
action 141, round 2.4, order of effects: 1
action 141, round 2.4, pause: WithoutForces
action 141, round 2, then, actions meanwhile: 20
action 141, round 2, then.0, request: read
action 141, round 2, then.0, offset: near the end
action 141, round 2, then.0, wait ms: 3
action 141, round 2, then.0, order of effects: 4
action 141, round 2, then.0, pause: Effects(0)
action 141, round 2, then.1, request: publish
action 141, round 2, then.1, client: kafka-1
action 141, round 2, then.1, key: foobar
action 141, round 2, then.1, order of effects: 3
action 141, round 2, then.1, pause: Milliseconds(60)
action 141, round 2, then.2, request: publish
action 141, round 2, then.2, key: foobar
action 141, round 2, then.2, tombstone: yes
action 141, round 2, then.2, order of effects: 2
action 141, round 2, then.2, pause: PrimaryOnly
action 141, round 2, then.3, request: poll
action 141, round 2, then.3, client: kafka-2
action 141, round 2, then.3, offset: end
action 141, round 2, then.3, session: continues
action 141, round 2, then.3, order of effects: 2
action 141, round 2, then.4, request: poll
action 141, round 2, then.4, client: kafka-2
action 141, round 2, then.4, session: continues
action 141, round 2, then.4, order of effects: 1
action 141, round 2, then.4, pause: Effects(0)
action 141, round 2, then.5, request: publish
action 141, round 2, then.5, client: kafka-1
action 141, round 2, then.5, key: abc
action 141, round 2, then.5, tombstone: yes
action 141, round 2, then.5, replicated: yes
action 141, round 2, then.5, order of effects: 2
action 141, round 2, then.5, pause: PrimaryOnly
action 141, round 2, then.6, request: consume as a member
action 141, round 2, then.6, client: kafka-3
action 141, round 2, then.6, metadata: 1
action 141, round 2, then.7, request: transact in Kafka
action 141, round 2, then.7, order of effects: 2
action 141, round 2, then.7, pause: Effects(0)
action 141, round 2, then.8, request: transact in Kafka
action 141, round 2, then.8, client: kafka-3
action 141, round 2, then.8, order of effects: 4
action 141, round 2, then.9, request: follow the leader
action 141, round 2, then.9, client: kafka-3
action 141, round 2, then.9, session: continues
action 141, round 2, then.9, order of effects: 4
action 141, round 2, then.9, pause: Effects(0)
action 141, round 2, then.10, request: follow the leader
action 141, round 2, then.10, client: kafka-3
action 141, round 2, then.11, request: follow the leader
action 141, round 2, then.11, client: kafka-3
action 141, round 2, then.12, request: publish
action 141, round 2, then.12, client: line-2
action 141, round 2, then.12, key: 21
action 141, round 2, then.12, bytes: 30
action 141, round 2, then.12, replicated: yes
action 141, round 2, then.12, order of effects: 1
action 141, round 2, then.12, pause: Effects(5)
action 141, round 2, then.13, request: work on jobs
action 141, round 2, then.13, most: 3
action 141, round 2, then.13, wait ms: 3
action 141, round 2, then.13, pause: Effects(1)
action 141, round 2, then.14, request: work
action 141, round 2, then.14, most: 3
action 141, round 2, then.14, order of effects: 3
action 141, round 2, then.15, request: transact in Kafka
action 141, round 2, then.15, client: kafka-2
action 141, round 2, then.15, order of effects: 2
action 141, round 2, then.15, pause: WithoutForces
action 141, round 2, then.16, request: follow the leader
action 141, round 2, then.16, session: continues
action 141, round 2, then.16, order of effects: 1
action 141, round 2, then.17, request: follow the leader
action 141, round 2, then.17, session: continues
action 141, round 2, then.17, order of effects: 3
action 141, round 2, then.17, pause: Effects(1)
action 141, round 2, then.18, request: publish
action 141, round 2, then.18, messages: 2
action 141, round 2, then.18, key: foobar
action 141, round 2, then.18, bytes: 200
action 141, round 2, then.18, delay ms: 1500
action 141, round 2, then.18, key #2: foobar
action 141, round 2, then.18, bytes #2: 30
action 141, round 2, then.18, order of effects: 2
action 141, round 2, then.18, pause: OneIsLate
action 141, round 2, then.18, effects before it: 10
action 141, round 2, then.19, request: consume in order
action 141, round 2, then.19, most: 1
action 141, round 2, then.19, order of effects: 2
action 141, round 2, then, what happens: the primary loses the store
action 141, round 2, then, alone, actions meanwhile: 12
action 141, round 2, then, alone.0, request: publish
action 141, round 2, then, alone.0, client: kafka-2
action 141, round 2, then, alone.0, messages: 2
action 141, round 2, then, alone.0, replicated: yes
action 141, round 2, then, alone.0, order of effects: 1
action 141, round 2, then, alone.0, pause: Effects(5)
action 141, round 2, then, alone.1, request: follow the leader
action 141, round 2, then, alone.1, order of effects: 3
action 141, round 2, then, alone.1, pause: PrimaryOnly
action 141, round 2, then, alone.2, request: follow the leader
action 141, round 2, then, alone.2, session: continues
action 141, round 2, then, alone.2, order of effects: 2
action 141, round 2, then, alone.2, pause: Milliseconds(60)
action 141, round 2, then, alone.3, request: consume a partition
action 141, round 2, then, alone.3, client: kafka-3
action 141, round 2, then, alone.4, request: publish
action 141, round 2, then, alone.4, client: kafka-1
action 141, round 2, then, alone.4, messages: 4
action 141, round 2, then, alone.4, bytes: 30
action 141, round 2, then, alone.4, key #2: 21
action 141, round 2, then, alone.4, key #3: abc
action 141, round 2, then, alone.4, tombstone #2: yes
action 141, round 2, then, alone.4, key #4: 21
action 141, round 2, then, alone.4, tombstone #3: yes
action 141, round 2, then, alone.4, replicated: yes
action 141, round 2, then, alone.4, pause: Effects(1)
action 141, round 2, then, alone.5, request: follow the leader
action 141, round 2, then, alone.5, session: continues
action 141, round 2, then, alone.5, order of effects: 4
action 141, round 2, then, alone.5, pause: Effects(1)
action 141, round 2, then, alone.6, request: follow the leader
action 141, round 2, then, alone.6, client: kafka-2
action 141, round 2, then, alone.7, request: work
action 141, round 2, then, alone.7, order of effects: 4
action 141, round 2, then, alone.7, pause: Effects(1)
action 141, round 2, then, alone.8, request: follow the leader
action 141, round 2, then, alone.8, client: kafka-2
action 141, round 2, then, alone.9, request: consume in order
action 141, round 2, then, alone.9, step: fetch
action 141, round 2, then, alone.9, most: 3
action 141, round 2, then, alone.9, order of effects: 4
action 141, round 2, then, alone.9, pause: Effects(1)
action 141, round 2, then, alone.10, request: follow the leader
action 141, round 2, then, alone.10, client: kafka-3
action 141, round 2, then, alone.11, request: consume in order
action 141, round 2, then, alone.11, replicated: yes
action 141, round 2, then, alone.11, order of effects: 3
action 141, round 2, then, alone.11, pause: Effects(1)
action 141, round 2, then, the partner loses power: yes
action 141, round 2, then, within so many changes: 8
action 141, round 2, then, after: 7
action 141, round 2, then, the partner, the journal of 2 operations on names: the last 1 lost
action 141, round 2, then, the return, actions meanwhile: 20
action 141, round 2, then, the return.0, request: publish
action 141, round 2, then, the return.0, client: kafka-2
action 141, round 2, then, the return.0, key: abc
action 141, round 2, then, the return.0, bytes: 30
action 141, round 2, then, the return.0, replicated: yes
action 141, round 2, then, the return.0, order of effects: 3
action 141, round 2, then, the return.1, request: work
action 141, round 2, then, the return.1, most: 3
action 141, round 2, then, the return.1, order of effects: 4
action 141, round 2, then, the return.1, pause: Effects(5)
action 141, round 2, then, the return.2, request: publish
action 141, round 2, then, the return.2, client: line-2
action 141, round 2, then, the return.2, key: foobar
action 141, round 2, then, the return.2, bytes: 200
action 141, round 2, then, the return.2, delay ms: 5
action 141, round 2, then, the return.2, order of effects: 4
action 141, round 2, then, the return.3, request: follow the leader
action 141, round 2, then, the return.3, client: kafka-2
action 141, round 2, then, the return.3, session: continues
action 141, round 2, then, the return.3, order of effects: 3
action 141, round 2, then, the return.3, pause: Milliseconds(4)
action 141, round 2, then, the return.4, request: transact in Kafka
action 141, round 2, then, the return.4, client: kafka-3
action 141, round 2, then, the return.4, order of effects: 4
action 141, round 2, then, the return.4, pause: Effects(1)
action 141, round 2, then, the return.5, request: work
action 141, round 2, then, the return.5, replicated: yes
action 141, round 2, then, the return.5, pause: Effects(5)
action 141, round 2, then, the return.6, request: follow the leader
action 141, round 2, then, the return.6, pause: Effects(0)
action 141, round 2, then, the return.7, request: transact in Kafka
action 141, round 2, then, the return.7, client: kafka-3
action 141, round 2, then, the return.8, request: consume a partition
action 141, round 2, then, the return.8, order of effects: 3
action 141, round 2, then, the return.8, pause: WithoutForces
action 141, round 2, then, the return.9, request: work on jobs
action 141, round 2, then, the return.9, client: line-2
action 141, round 2, then, the return.9, queue: ByKey
action 141, round 2, then, the return.9, step: timeout
action 141, round 2, then, the return.9, timeout ms: 15
action 141, round 2, then, the return.9, order of effects: 3
action 141, round 2, then, the return.9, pause: Effects(5)
action 141, round 2, then, the return.10, request: pause
action 141, round 2, then, the return.10, client: line-2
action 141, round 2, then, the return.10, queue: Some(Jobs)
action 141, round 2, then, the return.10, order of effects: 1
action 141, round 2, then, the return.10, pause: OneIsLate
action 141, round 2, then, the return.10, effects before it: 8
action 141, round 2, then, the return.11, request: follow the leader
action 141, round 2, then, the return.11, order of effects: 3
action 141, round 2, then, the return.11, pause: Effects(0)
action 141, round 2, then, the return.12, request: publish
action 141, round 2, then, the return.12, client: kafka-1
action 141, round 2, then, the return.12, messages: 4
action 141, round 2, then, the return.12, delay ms: 5
action 141, round 2, then, the return.12, key #2: rare
action 141, round 2, then, the return.12, bytes #2: 200
action 141, round 2, then, the return.12, delay ms #2: 100
action 141, round 2, then, the return.12, key #3: 21
action 141, round 2, then, the return.12, bytes #3: 30
action 141, round 2, then, the return.12, key #4: abc
action 141, round 2, then, the return.12, order of effects: 4
action 141, round 2, then, the return.13, request: follow the leader
action 141, round 2, then, the return.13, client: kafka-2
action 141, round 2, then, the return.13, session: continues
action 141, round 2, then, the return.13, pause: PrimaryOnly
action 141, round 2, then, the return.14, request: follow the leader
action 141, round 2, then, the return.14, session: continues
action 141, round 2, then, the return.14, order of effects: 1
action 141, round 2, then, the return.14, pause: Milliseconds(4)
action 141, round 2, then, the return.15, request: transact in Kafka
action 141, round 2, then, the return.15, key: 21
action 141, round 2, then, the return.15, order of effects: 1
action 141, round 2, then, the return.15, pause: PrimaryOnly
action 141, round 2, then, the return.16, request: consume as a member
action 141, round 2, then, the return.17, request: publish
action 141, round 2, then, the return.17, client: kafka-1
action 141, round 2, then, the return.17, messages: 4
action 141, round 2, then, the return.17, key: 21
action 141, round 2, then, the return.17, tombstone: yes
action 141, round 2, then, the return.17, key #2: foobar
action 141, round 2, then, the return.17, bytes: 30
action 141, round 2, then, the return.17, key #3: abc
action 141, round 2, then, the return.17, key #4: 21
action 141, round 2, then, the return.17, tombstone #4: yes
action 141, round 2, then, the return.17, pause: Effects(1)
action 141, round 2, then, the return.18, request: follow the leader
action 141, round 2, then, the return.18, client: kafka-3
action 141, round 2, then, the return.18, session: continues
action 141, round 2, then, the return.18, pause: PrimaryOnly
action 141, round 2, then, the return.19, request: consume a partition
action 141, round 2, then, the return.19, order of effects: 4
action 141, round 2, then, the return.19, pause: Effects(5)
action 141, round 2, then, the return, the partner loses power: yes
action 141, round 2, then, the return, within so many changes: 100
action 141, round 2, then, the return, after: 48
action 141, round 2, then, the return, the partner, dirty sectors of topics/orders/queues/jobs/watermark: each by itself
action 141, round 2, then, the return, the partner, dirty sectors of topics/orders/queues/stream/watermark: each by itself
action 141, round 2, then, the return, the partner, sector 0 of topics/orders/queues/stream/watermark: old
action 142, request: work on jobs
action 142, queue: ByKey
action 142, most: 3
action 142, wait ms: 3
action 142, order of effects: 1
action 142, pause: Effects(5)
action 160, request: transact in Kafka
action 160, order of effects: 1
action 163, request: follow the leader
action 163, order of effects: 1
action 163, pause: Effects(0)
action 166, request: consume in order
action 166, most: 3
action 166, order of effects: 1
action 166, pause: OneIsLate
action 166, effects before it: 2
action 169, incident: io error
action 169, at a tender spot: yes
action 169, spot: (ForceDir, /log)
action 169, after so many: 1
action 170, request: follow the leader
action 170, order of effects: 2
action 170, pause: Milliseconds(1200)
action 173, request: consume as a member
action 173, client: kafka-2
action 173, step: leave
action 173, pause: Effects(0)
action 174, request: consume a partition
action 174, client: kafka-3
action 174, pause: PrimaryOnly
action 178, request: transact in Kafka
action 178, order of effects: 2
action 190, request: work
action 190, order of effects: 4
action 190, pause: PrimaryOnly
action 195, incident: a producer goes on
action 195, client: 2
action 195, step: commit
action 197, incident: a read during a commit
action 197, start 1, interrupted: Some(IoError)
action 197, start 1, at: Create
action 197, start 1, after so many: 17
action 197, start 1, it: finds no space
calm, last steps: 2
calm, messages: 2
calm, key #2: 21
calm, bytes #2: 200
calm, last steps #2: 2
calm, messages #2: 2
calm, key #3: 21
calm, tombstone #2: yes
calm, key #4: abc
calm, bytes #3: 200
calm, delay ms #3: 1500
calm, key #5: 21
calm, bytes #4: 30
calm, last steps #3: 2
calm, most: 1
