# plimsoll-sim tape 2
# mutant skip-last-message
# P15 after step 16
# the queue stream of orders makes delivery 2 of offset 2, and 1 to 1 would be right
action 10, request: work
