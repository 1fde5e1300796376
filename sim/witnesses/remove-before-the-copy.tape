# plimsoll-sim tape 2
# mutant remove-before-the-copy
# P12 after step 20
# segment 0 of default is removed, [] are left, and the durable start is 0
