# plimsoll-sim tape 2
# mutant planted-kafka-batch-seems-empty
# P15 after step 18
# the queue by key of orders delivers offset 3 before offset 1 of its key is durably done
action 7, request: publish
action 7, client: kafka-1
action 7, messages: 2
action 7, codec: snappy
action 7, key #2: abc
action 9, request: work on jobs
action 9, queue: ByKey
action 10, request: publish with an id
action 10, messages: 2
action 10, key #2: abc
