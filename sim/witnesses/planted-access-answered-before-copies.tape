# plimsoll-sim tape 2
# mutant planted-access-answered-before-copies
# P14 after step 28
# on the chosen directory alone: AllowLiteral is described as 1, not {-1}
plan, directories: 3
plan, a file of users: yes
action 21, incident: a revocation before a fault
action 21, the primary is lost: yes
action 21, the copies hang: yes
