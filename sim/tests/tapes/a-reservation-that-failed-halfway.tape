# plimsoll-sim tape 2
# P18: a reservation failed on a full disk, and left zeros that no copy has
plan, directories: 2
plan, segment bytes: 2048
plan, journal bytes: 4096
plan, space ahead: 512
action 2, request: transact in Kafka
action 2, client: kafka-3
action 6, request: transact in Kafka
action 6, timeout ms: 50
action 28, request: transact in Kafka
action 28, client: kafka-2
action 30, request: transact in Kafka
action 30, client: kafka-2
action 31, request: transact in Kafka
action 33, request: transact in Kafka
action 33, client: kafka-3
action 38, incident: an end on a full disk
action 40, request: transact in Kafka
