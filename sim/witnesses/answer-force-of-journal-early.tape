# plimsoll-sim tape 2
# mutant answer-force-of-journal-early
# P15 after step 9
# a reply says that Done(Stream, 0) = {1} of orders is DURABLE, and the primary lacks it
action 7, request: produce in sequence
action 9, request: produce in sequence
action 10, request: work
action 12, request: work
action 24, request: work
action 24, order of effects: 2
