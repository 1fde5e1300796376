# plimsoll-sim tape 2
# mutant drop-force-of-tmp
# P1 after step 5
# disk0 has a batch of orders, and does not list "record-batches"
action 3, request: publish
action 3, client: kafka-1
action 3, codec: snappy
