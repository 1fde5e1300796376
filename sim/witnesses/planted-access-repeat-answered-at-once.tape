# plimsoll-sim tape 2
# mutant planted-access-repeat-answered-at-once
# P14 after step 27
# on the chosen directory alone: AllowLiteral is described as 1, not {-1}
plan, directories: 2
plan, a file of users: yes
action 1, incident: a revocation before a fault
action 1, the primary is lost: yes
action 1, the copies hang: yes
action 1, attempts: 2
