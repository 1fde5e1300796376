# plimsoll-sim tape 2
# mutant cut-the-copy
# P1 after step 21
# offset 2 of orders was DURABLE, and is lost after a start
