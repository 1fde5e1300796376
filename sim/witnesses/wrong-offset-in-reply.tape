# plimsoll-sim tape 2
# mutant wrong-offset-in-reply
# P3 after step 8
# a reply says that offset 3 of orders is DURABLE, and the primary lacks it
