# plimsoll-sim tape 2
# mutant planted-pair-set-aside-not-forced
# P19 after step 45
# offset 0 of orders was only on the old primary, and is not set aside
plan, an object store: yes
action 34, incident: a pair
action 34, round 1, then, what happens: the primary loses the store
