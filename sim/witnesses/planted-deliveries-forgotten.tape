# plimsoll-sim tape 2
# mutant planted-deliveries-forgotten
# P15 after step 28
# the queue shared of orders makes delivery 1 of offset 0, and 2 to 2 would be right
action 27, request: share
action 36, request: share
action 41, incident: a group runs ahead
action 43, incident: kill
