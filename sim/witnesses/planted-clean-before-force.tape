# plimsoll-sim tape 2
# mutant planted-clean-before-force
# P10 after step 9
# topics/orders/log/00000000000000000009.log is changed while topics/orders is marked as clean
action 3, request: publish
action 3, client: kafka-1
action 3, messages: 2
action 3, codec: snappy
action 3, more messages: 5
action 3, bytes #2: 30
action 3, key #3: rare
action 3, bytes #3: 30
action 3, key #4: foobar
action 3, key #5: 21
action 3, bytes #5: 30
action 3, bytes #6: 200
action 3, bytes #7: 30
