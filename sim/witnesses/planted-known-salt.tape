# plimsoll-sim tape 2
# mutant planted-known-salt
# P16 after step 6
# two producers get the id 0
action 5, request: produce in sequence
action 5, client: kafka-2
action 7, request: produce in sequence
