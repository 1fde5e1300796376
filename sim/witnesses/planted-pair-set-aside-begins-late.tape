# plimsoll-sim tape 2
# mutant planted-pair-set-aside-begins-late
# P19 after step 253
# offset 25 of orders was only on the old primary, and is not set aside
plan, line: yes
plan, kafka: yes
plan, retention: yes
plan, groups: yes
plan, kafka-groups: yes
plan, queues: yes
plan, jobs: yes
plan, dedup: yes
plan, limits: yes
plan, store: yes
plan, takeover: yes
plan, backup: yes
plan, repair: yes
plan, compression: yes
plan, kafka-txns: yes
plan, kip-848: yes
plan, kill: yes
plan, power-loss: yes
plan, full-disk: yes
plan, io-error: yes
plan, broken-copy: yes
plan, lost-disk: yes
plan, an object store: yes
plan, file system: ext4
plan, a pair: yes
plan, severity: 2
plan, slow copies: yes
plan, fragile starts: yes
plan, favourite action: 3
plan, actions: 200
plan, journal bytes: 4096
plan, commit log bytes: 6000
plan, ballast bytes: 8192
plan, recent bytes: 0
plan, fetch bytes: 300
plan, index stride: 150
plan, thresholds divided by: 64
plan, copy timeout ms: 5000
plan, replicated wait ms: 0
plan, memory: 1048576
plan, odd settings: yes
plan, batch messages: 1
plan, batch bytes: 1
plan, no group commit: yes
plan, max unanswered: 1
plan, max unsent bytes: 1
plan, index bytes: 0
plan, flush interval ms: Some(30)
plan, flush messages: Some(20)
plan, a clock from before 2026: yes
plan, a long name: yes
plan, topic 0, retains: ByAge
plan, topic 0, tombstone ms: 1000
plan, topic 0, compact max lag ms: 500
plan, topic 0, roll ms: 30
plan, topic 0, luck with the store: 38
beginning, start 1, interrupted: Some(Kill)
beginning, start 1, at a rare effect: yes
beginning, start 1, after so many: 33
beginning, start 1, start 1, interrupted: Some(IoError)
beginning, start 1, start 1, within: 8
beginning, start 1, start 1, at a tender spot: yes
beginning, start 1, start 1, spot: (Force, .log)
beginning, start 1, start 1, it: lets the next one fail
beginning, start 1, in a hurry: yes
action 160, incident: a pair
action 160, rounds: 4
action 160, round 1, actions meanwhile: 20
action 160, round 1.4, request: produce in sequence
action 160, round 1.4, order of effects: 4
action 160, round 1.4, pause: PrimaryOnly
action 160, round 1.6, request: produce in sequence
action 160, round 1.6, mishap: timeout
action 160, round 1.6, order of effects: 3
action 160, round 1.6, pause: PrimaryOnly
action 160, round 1.7, request: produce in sequence
action 160, round 1.7, mishap: lost batch
action 160, round 1.7, codec: snappy
action 160, round 1.7, bytes: 30
action 160, round 1.7, pause: PrimaryOnly
action 160, round 1.14, request: produce in sequence
action 160, round 1.14, mishap: lost batch
action 160, round 1.14, messages: 4
action 160, round 1.14, delay ms: 100
action 160, round 1.14, key #2: rare
action 160, round 1.14, bytes #2: 30
action 160, round 1.14, delay ms #2: 100
action 160, round 1.14, key #3: abc
action 160, round 1.14, bytes #3: 30
action 160, round 1.14, order of effects: 3
action 160, round 1.14, pause: PrimaryOnly
action 160, round 1.19, request: transact in Kafka
action 160, round 1.19, order of effects: 1
action 160, round 1.19, pause: PrimaryOnly
action 160, round 1, then.0, request: produce in sequence
action 160, round 1, then.0, order of effects: 4
action 160, round 1, then.0, pause: PrimaryOnly
action 160, round 1, then.1, request: publish
action 160, round 1, then.1, key: foobar
action 160, round 1, then.1, bytes: 200
action 160, round 1, then.1, delay ms: 100
action 160, round 1, then.1, unforced: Some(Accepted)
action 160, round 1, then.1, order of effects: 2
action 160, round 1, then.1, pause: PrimaryOnly
action 160, round 1, then.2, request: work on jobs
action 160, round 1, then.2, client: line-2
action 160, round 1, then.2, step: reserve
action 160, round 1, then.2, pause: PrimaryOnly
action 160, round 1, then.3, request: consume with an epoch
action 160, round 1, then.3, order of effects: 2
action 160, round 1, then.4, request: produce in sequence
action 160, round 1, then.4, mishap: resends
action 160, round 1, then.4, order of effects: 1
action 160, round 1, then.4, pause: PrimaryOnly
action 160, round 1, then, what happens: a stop
action 160, round 1, then, the return, actions meanwhile: 20
action 160, round 1, then, the return.0, request: work
action 160, round 1, then, the return.0, wait ms: 3
action 160, round 1, then, the return.0, order of effects: 3
action 160, round 1, then, the return.0, pause: PrimaryOnly
action 160, round 1, then, the return.1, request: publish
action 160, round 1, then, the return.1, client: kafka-1
action 160, round 1, then, the return.1, codec: gzip
action 160, round 1, then, the return.1, more messages: 5
action 160, round 1, then, the return.1, key #3: rare
action 160, round 1, then, the return.1, delay ms #3: 1500
action 160, round 1, then, the return.1, key #4: 21
action 160, round 1, then, the return.1, delay ms #5: 1500
action 160, round 1, then, the return.1, key #6: abc
action 160, round 1, then, the return.1, replicated: yes
action 160, round 1, then, the return.1, order of effects: 1
action 160, round 1, then, the return.1, pause: PrimaryOnly
action 160, round 1, then, the return.2, request: produce in sequence
action 160, round 1, then, the return.2, client: kafka-3
action 160, round 1, then, the return.2, order of effects: 4
action 160, round 1, then, the return.2, pause: PrimaryOnly
action 160, round 1, then, the return.3, request: work on jobs
action 160, round 1, then, the return.3, queue: ByKey
action 160, round 1, then, the return.3, wait ms: 3
action 160, round 1, then, the return.3, order of effects: 4
action 160, round 1, then, the return.3, pause: PrimaryOnly
action 160, round 1, then, the return.4, request: consume in order
action 160, round 1, then, the return.4, most: 1
action 160, round 1, then, the return.4, order of effects: 1
action 160, round 1, then, the return.4, pause: PrimaryOnly
action 160, round 1, then, the return.5, request: publish
action 160, round 1, then, the return.5, key: foobar
action 160, round 1, then, the return.5, order of effects: 3
action 160, round 1, then, the return.5, pause: PrimaryOnly
action 160, round 1, then, the return.6, request: produce in sequence
action 160, round 1, then, the return.6, client: kafka-3
action 160, round 1, then, the return.6, mishap: resends
action 160, round 1, then, the return.6, pause: PrimaryOnly
action 160, round 1, then, the return.7, request: consume as a member
action 160, round 1, then, the return.8, request: produce in sequence
action 160, round 1, then, the return.8, client: kafka-2
action 160, round 1, then, the return.8, order of effects: 3
action 160, round 1, then, the return.8, pause: PrimaryOnly
action 160, round 1, then, the return.9, request: produce in sequence
action 160, round 1, then, the return.9, mishap: resends
action 160, round 1, then, the return.9, order of effects: 3
action 160, round 1, then, the return.9, pause: PrimaryOnly
action 160, round 1, then, the return.10, request: transact in Kafka
action 160, round 1, then, the return.10, order of effects: 4
action 160, round 1, then, the return.10, pause: PrimaryOnly
action 160, round 1, then, the return.11, request: work
action 160, round 1, then, the return.11, client: line-2
action 160, round 1, then, the return.11, most: 3
action 160, round 1, then, the return.11, order of effects: 2
action 160, round 1, then, the return.11, pause: PrimaryOnly
action 160, round 1, then, the return.12, request: work
action 160, round 1, then, the return.12, client: line-2
action 160, round 1, then, the return.12, order of effects: 2
action 160, round 1, then, the return.12, pause: PrimaryOnly
action 160, round 1, then, the return.13, request: publish
action 160, round 1, then, the return.13, client: kafka-2
action 160, round 1, then, the return.13, messages: 4
action 160, round 1, then, the return.13, codec: snappy
action 160, round 1, then, the return.13, more messages: 1
action 160, round 1, then, the return.13, key: foobar
action 160, round 1, then, the return.13, bytes: 30
action 160, round 1, then, the return.13, delay ms: 1500
action 160, round 1, then, the return.13, key #2: abc
action 160, round 1, then, the return.13, key #3: abc
action 160, round 1, then, the return.13, key #4: abc
action 160, round 1, then, the return.13, bytes #4: 30
action 160, round 1, then, the return.13, key #5: abc
action 160, round 1, then, the return.13, bytes #5: 30
action 160, round 1, then, the return.13, delay ms #5: 5
action 160, round 1, then, the return.13, replicated: yes
action 160, round 1, then, the return.13, order of effects: 2
action 160, round 1, then, the return.13, pause: PrimaryOnly
action 160, round 1, then, the return.14, request: follow the leader
action 160, round 1, then, the return.14, order of effects: 4
action 160, round 1, then, the return.14, pause: PrimaryOnly
action 160, round 1, then, the return.15, request: produce in sequence
action 160, round 1, then, the return.15, all partitions: yes
action 160, round 1, then, the return.15, key: abc
action 160, round 1, then, the return.15, order of effects: 3
action 160, round 1, then, the return.15, pause: PrimaryOnly
action 160, round 1, then, the return.16, request: consume in order
action 160, round 1, then, the return.16, replicated: yes
action 160, round 1, then, the return.16, order of effects: 3
action 160, round 1, then, the return.16, pause: PrimaryOnly
action 160, round 1, then, the return.17, request: consume as a member
action 160, round 1, then, the return.17, order of effects: 4
action 160, round 1, then, the return.17, pause: PrimaryOnly
action 160, round 1, then, the return.18, request: consume in order
action 160, round 1, then, the return.18, step: fetch
action 160, round 1, then, the return.18, most: 3
action 160, round 1, then, the return.18, order of effects: 1
action 160, round 1, then, the return.18, pause: PrimaryOnly
action 160, round 1, then, the return.19, request: work
action 160, round 1, then, the return.19, order of effects: 2
action 160, round 1, then, the return.19, pause: PrimaryOnly
action 160, round 2.4, request: transact in Kafka
action 160, round 2.4, order of effects: 1
action 160, round 2.4, pause: PrimaryOnly
action 165, incident: a pair
action 165, rounds: 2
action 165, round 1, actions meanwhile: 0
action 165, round 1, a quiet minute: yes
action 165, round 1, then, actions meanwhile: 0
action 165, round 1, then, what happens: the primary is cut off
action 165, round 1, then, the store: Fails
action 165, round 1, then, alone, actions meanwhile: 12
action 165, round 1, then, alone.0, request: work on jobs
action 165, round 1, then, alone.0, step: fail
action 165, round 1, then, alone.0, most: 1
action 165, round 1, then, alone.0, pause: PrimaryOnly
action 165, round 1, then, alone.1, request: consume with an epoch
action 165, round 1, then, alone.1, order of effects: 1
action 165, round 1, then, alone.1, pause: PrimaryOnly
action 165, round 1, then, alone.2, request: produce in sequence
action 165, round 1, then, alone.2, client: kafka-3
action 165, round 1, then, alone.2, order of effects: 1
action 165, round 1, then, alone.2, pause: PrimaryOnly
action 165, round 1, then, alone.3, request: produce in sequence
action 165, round 1, then, alone.3, order of effects: 1
action 165, round 1, then, alone.3, pause: PrimaryOnly
action 165, round 1, then, alone.4, request: produce in sequence
action 165, round 1, then, alone.4, all partitions: yes
action 165, round 1, then, alone.4, messages: 4
action 165, round 1, then, alone.4, key: abc
action 165, round 1, then, alone.4, bytes: 30
action 165, round 1, then, alone.4, key #2: abc
action 165, round 1, then, alone.4, bytes #2: 30
action 165, round 1, then, alone.4, key #3: abc
action 165, round 1, then, alone.4, bytes #3: 30
action 165, round 1, then, alone.4, bytes #4: 30
action 165, round 1, then, alone.4, order of effects: 4
action 165, round 1, then, alone.4, pause: PrimaryOnly
action 165, round 1, then, alone.5, request: follow the leader
action 165, round 1, then, alone.5, order of effects: 1
action 165, round 1, then, alone.5, pause: PrimaryOnly
action 165, round 1, then, alone.6, request: read dead letters
action 165, round 1, then, alone.6, client: line-2
action 165, round 1, then, alone.6, order of effects: 3
action 165, round 1, then, alone.6, pause: PrimaryOnly
action 165, round 1, then, alone.7, request: work on jobs
action 165, round 1, then, alone.7, step: fail
action 165, round 1, then, alone.7, most: 1
action 165, round 1, then, alone.7, lease ms: 20
action 165, round 1, then, alone.7, order of effects: 4
action 165, round 1, then, alone.7, pause: PrimaryOnly
action 165, round 1, then, alone.8, request: produce in sequence
action 165, round 1, then, alone.8, client: kafka-3
action 165, round 1, then, alone.8, mishap: old sequence
action 165, round 1, then, alone.8, key: abc
action 165, round 1, then, alone.8, key #2: foobar
action 165, round 1, then, alone.8, bytes #2: 30
action 165, round 1, then, alone.8, delay ms #2: 100
action 165, round 1, then, alone.8, pause: PrimaryOnly
action 165, round 1, then, alone.9, request: produce in sequence
action 165, round 1, then, alone.9, client: kafka-2
action 165, round 1, then, alone.9, order of effects: 2
action 165, round 1, then, alone.9, pause: PrimaryOnly
action 165, round 1, then, alone.10, request: produce in sequence
action 165, round 1, then, alone.10, all partitions: yes
action 165, round 1, then, alone.10, mishap: resends
action 165, round 1, then, alone.10, order of effects: 2
action 165, round 1, then, alone.10, pause: PrimaryOnly
action 165, round 1, then, alone.11, request: produce in sequence
action 165, round 1, then, alone.11, mishap: timeout
action 165, round 1, then, alone.11, order of effects: 1
action 165, round 1, then, alone.11, pause: PrimaryOnly
action 165, round 1, then, the return, actions meanwhile: 5
action 165, round 1, then, the return.0, request: read
action 165, round 1, then, the return.0, most: 3
action 165, round 1, then, the return.0, offset: near the end
action 165, round 1, then, the return.0, order of effects: 2
action 165, round 1, then, the return.0, pause: Effects(0)
action 165, round 1, then, the return.1, request: produce in sequence
action 165, round 1, then, the return.1, mishap: resends
action 165, round 1, then, the return.1, order of effects: 2
action 165, round 1, then, the return.1, pause: PrimaryOnly
action 165, round 1, then, the return.2, request: produce in sequence
action 165, round 1, then, the return.2, client: kafka-2
action 165, round 1, then, the return.2, all partitions: yes
action 165, round 1, then, the return.2, order of effects: 3
action 165, round 1, then, the return.2, pause: PrimaryOnly
action 165, round 1, then, the return.3, request: read
action 165, round 1, then, the return.3, client: kafka-3
action 165, round 1, then, the return.3, most: 1
action 165, round 1, then, the return.3, offset: end
action 165, round 1, then, the return.3, order of effects: 4
action 165, round 1, then, the return.3, pause: PrimaryOnly
action 165, round 1, then, the return.4, request: produce in sequence
action 165, round 1, then, the return.4, order of effects: 3
action 165, round 1, then, the return.4, pause: PrimaryOnly
