# plimsoll-sim tape 2
# mutant planted-relay-log-counts-before-record
# P18 after step 38
# a reply says that QueueExists(Stream) = {1} of orders is REPLICATED, and too few copies have it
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
beginning, start 1, at a tender spot: yes
beginning, start 1, after so many: 2
beginning, start 2, interrupted: Some(IoError)
beginning, start 2, within: 8
beginning, start 2, at a tender spot: yes
beginning, start 2, spot: (Force, .log)
beginning, start 2, it: lets the next one fail
beginning, in a hurry: yes
action 19, incident: a pair
action 19, direct replication: yes
action 19, round 1, actions meanwhile: 0
action 19, round 1, then.0, request: transact in Kafka
action 19, round 1, then.0, client: kafka-3
action 19, round 1, then.0, order of effects: 1
action 19, round 1, then.0, pause: PrimaryOnly
action 19, round 1, then.1, request: follow the leader
action 19, round 1, then.1, order of effects: 4
action 19, round 1, then.1, pause: PrimaryOnly
action 19, round 1, then.2, request: work
action 19, round 1, then.2, client: line-2
action 19, round 1, then.2, wait ms: 3
action 19, round 1, then.2, order of effects: 4
action 19, round 1, then.2, pause: PrimaryOnly
