# plimsoll-sim tape 2
# mutant planted-kafka-batch-before-feature
# P1 after step 5
# disk0 has a compressed batch of orders, and does not list "record-batches"
action 7, request: publish
action 7, client: kafka-1
action 7, codec: snappy
