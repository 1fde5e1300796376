# plimsoll-sim tape 2
# mutant planted-pair-committed-reader-is-early
# P18 after step 38
# a reply says that offset 4 of orders is REPLICATED, and too few copies have it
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
action 1, request: transact in Kafka
action 1, client: kafka-2
action 6, incident: a pair
action 6, round 1, actions meanwhile: 20
action 6, round 1.0, request: transact in Kafka
action 6, round 1.0, client: kafka-3
action 6, round 1.0, order of effects: 2
action 6, round 1.0, pause: PrimaryOnly
action 6, round 1.12, request: transact in Kafka
action 6, round 1.12, client: kafka-2
action 6, round 1.12, codec: gzip
action 6, round 1.12, more messages: 1
action 6, round 1.12, key: abc
action 6, round 1.12, bytes: 200
action 6, round 1.12, key #2: 21
action 6, round 1.12, bytes #2: 30
action 6, round 1.12, order of effects: 4
action 6, round 1.12, pause: PrimaryOnly
action 6, round 1, then.0, request: produce in sequence
action 6, round 1, then.0, client: kafka-3
action 6, round 1, then.0, pause: PrimaryOnly
action 6, round 1, then.1, request: publish with an id
action 6, round 1, then.1, messages: 2
action 6, round 1, then.1, key: 21
action 6, round 1, then.1, bytes #2: 30
action 6, round 1, then.1, delay ms #2: 1500
action 6, round 1, then.1, order of effects: 1
action 6, round 1, then.1, pause: PrimaryOnly
action 6, round 1, then.2, request: follow the leader
action 6, round 1, then.2, order of effects: 2
action 6, round 1, then.3, request: publish
action 6, round 1, then.3, client: kafka-3
action 6, round 1, then.3, bytes: 200
action 6, round 1, then.3, delay ms: 100
action 6, round 1, then.3, pause: PrimaryOnly
action 6, round 1, then.4, request: consume in order
action 6, round 1, then.4, most: 3
action 6, round 1, then.4, wait ms: 3
action 6, round 1, then.4, order of effects: 1
action 6, round 1, then.4, pause: PrimaryOnly
action 6, round 1, then, what happens: the primary is cut off
action 6, round 1, then, the store: Fails
action 6, round 1, then, alone, actions meanwhile: 12
action 6, round 1, then, alone.0, request: publish
action 6, round 1, then, alone.0, client: kafka-1
action 6, round 1, then, alone.0, codec: lz4
action 6, round 1, then, alone.0, key: 21
action 6, round 1, then, alone.0, order of effects: 2
action 6, round 1, then, alone.0, pause: Effects(1)
action 6, round 1, then, alone.1, request: consume as a member
action 6, round 1, then, alone.1, client: kafka-3
action 6, round 1, then, alone.1, step: old generation
action 6, round 1, then, alone.1, order of effects: 4
action 6, round 1, then, alone.1, pause: Effects(0)
action 6, round 1, then, alone.2, request: produce in sequence
action 6, round 1, then, alone.2, client: kafka-2
action 6, round 1, then, alone.2, order of effects: 1
action 6, round 1, then, alone.2, pause: PrimaryOnly
action 6, round 1, then, alone.3, request: follow the leader
action 6, round 1, then, alone.3, client: kafka-2
action 6, round 1, then, alone.3, order of effects: 2
action 6, round 1, then, alone.3, pause: PrimaryOnly
