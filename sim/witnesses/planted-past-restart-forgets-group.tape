# plimsoll-sim tape 2
# mutant planted-past-restart-forgets-group
# P12 after step 5
# a group has fetched from orders, and is not stored there
action 1, request: consume in order
plan, topic 0, retains: Unconsumed
