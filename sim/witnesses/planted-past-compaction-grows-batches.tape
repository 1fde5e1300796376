# plimsoll-sim tape 2
# mutant planted-past-compaction-grows-batches
# P12 after step 7
# offset 0 of orders is gone, but too little is left
plan, topic 0, retains: ByBytes
plan, topic 0, compacts: yes
plan, topic 0, compact max lag ms: 500
action 1, request: publish
action 1, pause: Milliseconds(1200)
action 2, request: publish
action 2, client: kafka-1
action 2, codec: lz4
action 2, more messages: 5
action 2, bytes: 200
action 2, key #2: abc
action 2, bytes #3: 200
action 2, key #4: abc
action 2, bytes #5: 200
action 2, key #6: abc
action 2, pause: Milliseconds(1200)
action 3, request: read
action 3, pause: Milliseconds(1200)
