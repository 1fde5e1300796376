# plimsoll-sim tape 2
# mutant planted-newest-first
# P12 after step 18
# segment 4 of orders is removed, [0, 13] are left, and the durable start is 13
plan, topic 0, retains: Unconsumed
action 2, request: publish with an id
action 2, messages: 4
action 2, key: rare
action 2, key #2: abc
action 2, key #3: abc
action 3, request: publish
action 3, client: kafka-1
action 3, messages: 2
action 3, codec: snappy
action 3, more messages: 5
action 3, key: abc
action 3, key #2: abc
action 3, key #3: rare
action 3, bytes #3: 30
action 3, key #4: foobar
action 3, bytes #5: 30
action 3, delay ms #5: 1500
action 3, key #6: abc
action 3, bytes #6: 200
action 3, delay ms #6: 5
action 3, key #7: abc
action 3, bytes #7: 30
