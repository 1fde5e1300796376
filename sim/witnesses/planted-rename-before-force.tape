# plimsoll-sim tape 2
# mutant planted-rename-before-force
# P5 after step 14
# a reply says that Committed(Ordered) = {3} of orders is DURABLE, and the primary lacks it
