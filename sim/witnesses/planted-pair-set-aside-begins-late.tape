# plimsoll-sim tape 2
# mutant planted-pair-set-aside-begins-late
# P19 after step 50
# offset 0 of orders was only on the old primary, and is not set aside
plan, an object store: yes
action 10, incident: a pair
action 10, round 1, then, what happens: the primary is cut off
action 10, round 1, then, it serves alone: yes
action 10, round 1, then, nobody publishes before: yes
