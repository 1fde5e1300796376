# plimsoll-sim tape 2
# mutant cut-too-short
# P1 after step 11
# nothing is damaged, and the broker prints CORRUPT_RECORD reason=offset 8 of topic orders can't be read: the file is shorter than it was, segment 0, position 431; stop the broker and run plimsoll verify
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
