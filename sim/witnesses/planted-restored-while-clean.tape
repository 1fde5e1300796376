# plimsoll-sim tape 2
# mutant planted-restored-while-clean
# P10 after step 57
# topics/orders/log/00000000000000000002.log.tmp is changed while topics/orders is marked as clean
plan, thresholds divided by: 64
action 4, incident: a group runs ahead
action 12, request: work
action 45, request: transact in Kafka
action 83, request: publish
action 83, delay ms: 1500
