# plimsoll-sim tape 2
# P20 after step 62
# the copies do not become complete: Some(Halted("topic race%3Afrance%232: missing-segment"))
plan, directories: 3
plan, an object store: yes
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 1, partitions: 3
beginning, start 1, interrupted: Some(PowerLoss)
beginning, start 1, at a tender spot: yes
beginning, start 1, spot: (ForceDir, /log)
beginning, start 1, after so many: 2
action 1, incident: damage
action 1, actions meanwhile: 5
action 1.2, request: transact in Kafka
action 1, hits: 2
action 1, hit 1, the broker: is stopped
action 1, hit 1, the broker runs: yes
action 1, hit 1, turns: 8
action 1, hit 1, hundreds of µs: 90
action 1, hit 1, hundreds of µs #2: 9
action 1, hit 1, hundreds of µs #3: 64
action 1, hit 1, hundreds of µs #4: 45
action 1, hit 1, hundreds of µs #5: 34
action 1, hit 1, hundreds of µs #6: 73
action 1, hit 1, hundreds of µs #7: 73
action 1, hit 1, log #7: 2
action 1, hit 1, somebody #7: publishes
action 1, hit 1, hundreds of µs #8: 80
action 1, hit 2, the broker: is killed
action 1, hit 2, file: topics/race%3Afrance%232/log/00000000000000000000.log
