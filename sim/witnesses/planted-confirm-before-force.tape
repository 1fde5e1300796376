# plimsoll-sim tape 2
# mutant planted-confirm-before-force
# P15 after step 13
# a reply says that Done(Stream, 0) = {1} of orders is DURABLE, and the primary lacks it
action 10, request: work
