# plimsoll-sim tape 2
# mutant answer-force-dir-early
# P5 after step 14
# a reply says that Committed(Ordered) = {3} of orders is DURABLE, and the primary lacks it
