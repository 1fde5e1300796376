# plimsoll-sim tape 2
# mutant planted-capacity-drops
# P1 after step 12
# Log(0, Read { from: 0, max: 50, reader: Anybody }) is refused without a cause: OutOfRange
plan, topic 0, retains: Reject
action 12, request: publish
action 12, messages: 4
action 12, key: foobar
action 12, key #2: foobar
action 12, bytes #2: 30
action 12, key #3: 21
action 12, bytes #3: 30
action 12, key #4: 21
action 15, request: publish
action 15, messages: 2
action 15, key: abc
action 15, bytes: 200
action 15, bytes #2: 30
action 15, delay ms #2: 5
action 18, request: transact
action 18, messages: 4
action 18, key: 21
action 18, bytes: 30
action 18, delay ms: 100
action 18, key #2: foobar
action 18, key #3: rare
action 18, delay ms #3: 5
action 18, at a time #2: yes
action 18, bytes #4: 200
action 18, messages #2: 2
action 18, key #5: 21
action 18, key #6: foobar
action 18, bytes #6: 30
action 25, request: publish
action 25, client: kafka-1
action 25, codec: snappy
action 25, key: abc
action 28, request: publish
action 28, client: kafka-1
action 28, codec: lz4
action 28, more messages: 1
action 28, key #2: foobar
action 32, request: publish
action 32, key: abc
action 32, bytes: 200
action 33, request: publish
action 33, client: kafka-1
action 33, bytes: 30
action 37, request: poll
