# plimsoll-sim tape 2
# mutant planted-share-anybody-acknowledges
# P15 after step 19
# Confirm { offset: 0 } in orders succeeds while client 5 has the job
action 188, request: transact in Kafka
action 216, request: share
action 218, request: transact in Kafka
action 222, request: publish
action 223, request: transact in Kafka
action 228, request: share
action 228, client: kafka-2
action 229, request: share
action 231, incident: a group runs ahead
action 233, request: share
action 233, step: accept any
