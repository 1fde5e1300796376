# plimsoll-sim tape 2
# mutant planted-access-answered-before-force
# P14 after step 45
# a request is allowed with the ALLOWs {-1} and {-1}, and the DENY {-1}
plan, a file of users: yes
action 44, incident: an administrator
action 44, sends: Create(AllowPrefixed)
action 56, incident: an administrator
action 56, sends: DeleteAllAcls
action 79, incident: an administrator
action 79, sends: SetPassword(1)
action 128, incident: a revocation before a fault
action 128, disk0, length of topics/.access/log/00000000000000000011.log #2: 69 back from the newest
