# plimsoll-sim tape 2
# mutant planted-pair-committed-reader-is-early
# P18 after step 15
# a reply says that offset 0 of orders is REPLICATED, and too few copies have it
plan, an object store: yes
action 2, request: transact in Kafka
action 4, incident: broken copy
action 5, request: transact in Kafka
action 8, request: read
action 8, client: kafka-1
action 16, request: publish
