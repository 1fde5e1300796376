# plimsoll-sim tape 2
# mutant planted-past-last-delivery-in-batch
# P15 after step 22
# the queue jobs of orders makes delivery 2 of offset 0, the last one, together with other jobs
action 1, request: publish
action 3, request: publish
action 5, request: work on jobs
action 8, request: work on jobs
