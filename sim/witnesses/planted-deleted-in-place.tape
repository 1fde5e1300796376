# plimsoll-sim tape 2
# mutant planted-deleted-in-place
# P12 after step 6
# segment 0 of orders is removed, [] are left, and the durable start is 0
action 71, request: delete a topic
