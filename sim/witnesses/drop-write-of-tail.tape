# plimsoll-sim tape 2
# mutant drop-write-of-tail
# P1 after step 21
# offset 0 of orders was DURABLE, and is lost after a start
