# plimsoll-sim tape 2
# mutant planted-change-while-clean
# P10 after step 10
# topics/orders/groups/ordered.offset.tmp is changed while topics/orders is marked as clean
plan, idle anchor ms: 20
plan, topic 0, partitions: 2
action 2, request: transact in Kafka
action 7, request: transact in Kafka
calm, a client names whole topics: yes
