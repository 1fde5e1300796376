# plimsoll-sim tape 2
# mutant answer-force-early
# P3 after step 6
# a reply says that offset 0 of orders is DURABLE, and the primary lacks it
action 9, request: produce in sequence
action 13, request: produce in sequence
action 13, order of effects: 4
