# plimsoll-sim tape 2
# mutant planted-batch-in-two-frames
# P3 after step 5
# a reply says that offset 5 of orders is DURABLE, and the primary lacks it
action 3, request: publish
action 3, client: kafka-1
action 3, codec: snappy
action 3, more messages: 5
