# plimsoll-sim tape 2
# mutant planted-force-covers-later
# P15 after step 15
# a reply says that Done(Stream, 1) = {1} of orders is DURABLE, and the primary lacks it
action 10, request: work
