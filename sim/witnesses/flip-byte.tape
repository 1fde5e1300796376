# plimsoll-sim tape 2
# mutant flip-byte
# P3 after step 6
# a reply says that offset 0 of orders is DURABLE, and the primary lacks it
