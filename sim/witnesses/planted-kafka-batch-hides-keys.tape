# plimsoll-sim tape 2
# mutant planted-kafka-batch-hides-keys
# P22 after step 18
# after 60 s the key of offset 2 of orders is not compacted
plan, topic 0, compacts: yes
plan, topic 0, compact max lag ms: 500
action 8, request: produce in sequence
action 16, request: produce in sequence
action 16, messages: 2
action 16, codec: gzip
action 16, more messages: 1
action 16, key #3: foobar
action 16, tombstone: yes
