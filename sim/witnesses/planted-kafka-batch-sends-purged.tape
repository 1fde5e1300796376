# plimsoll-sim tape 2
# mutant planted-kafka-batch-sends-purged
# P12 after step 8
# offset 0 of orders was removed, and is sent
action 72, request: publish
action 72, client: kafka-1
action 72, codec: lz4
action 72, more messages: 5
action 587, request: purge
action 587, offset: middle
action 595, request: read
action 595, client: kafka-3
action 595, offset: middle
