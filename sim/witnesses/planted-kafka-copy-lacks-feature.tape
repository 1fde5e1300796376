# plimsoll-sim tape 2
# mutant planted-kafka-copy-lacks-feature
# P1 after step 8
# disk1 has a compressed batch of orders, and does not list "record-batches"
plan, directories: 3
action 6, request: publish
action 6, client: kafka-1
action 6, codec: snappy
