# plimsoll-sim tape 2
# The operator repaired the directory of the start before
plan, directories: 2
action 28, incident: stop
action 28, start 1, interrupted: Some(PowerLoss)
action 28, start 1, at a tender spot: yes
action 29, request: transact in Kafka
action 28, start 1, start 1, disk0: is lost
action 32, incident: damage
action 32, actions meanwhile: 5
action 32.2, request: transact in Kafka
action 32, hits: 3
action 32, hit 2, the broker: is stopped
action 32, hit 2, in a copy: yes
action 32, hit 2, file: topics/__kafka_commits/log/00000000000000000000.log
action 32, hit 2, the broker runs: yes
action 32, hit 2, hundreds of µs: 10
action 32, hit 3, file: topics/__kafka_commits/log/00000000000000000000.log
action 32, afterwards, the operator repairs at once: yes
