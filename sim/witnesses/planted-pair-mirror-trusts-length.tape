# plimsoll-sim tape 2
# mutant planted-pair-mirror-trusts-length
# P19 after step 54
# after a start KafkaConfig of orders is 100035, not {100099}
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
action 75, request: set a config
action 160, incident: a pair
action 160, round 1, actions meanwhile: 20
action 160, round 1.13, request: set a config
action 160, round 1.13, client: kafka-3
action 160, round 1.13, pause: PrimaryOnly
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
action 160, round 1, then.4, request: produce in sequence
action 160, round 1, then.4, mishap: resends
action 160, round 1, then.4, order of effects: 1
action 160, round 1, then.4, pause: PrimaryOnly
action 160, round 1, then, what happens: a stop
