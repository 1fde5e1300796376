# plimsoll-sim tape 2
# mutant skip-message
# P15 after step 16
# the queue stream of orders makes delivery 2 of offset 1, and 1 to 1 would be right
action 10, request: work
