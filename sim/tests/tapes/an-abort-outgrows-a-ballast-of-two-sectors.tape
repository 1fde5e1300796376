# plimsoll-sim tape 2
# The world demanded an abort on a full disk without reserved space, though the ballast was used up
plan, sector bytes: 4096
plan, pad forces: 512
plan, ballast bytes: 8192
plan, topic 0, compacts: yes
action 48, request: transact in Kafka
action 49, request: transact in Kafka
action 49, client: kafka-3
action 54, request: transact in Kafka
action 54, client: kafka-2
action 141, request: transact in Kafka
action 142, request: delete a topic
action 154, request: transact in Kafka
action 154, client: kafka-2
action 155, incident: an end on a full disk
