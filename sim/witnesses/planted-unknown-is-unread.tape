# plimsoll-sim tape 2
# mutant planted-unknown-is-unread
# P22 after step 33
# after 60 s transaction 0 is open in orders
plan, check before ready: 1
action 149, incident: a producer goes on
action 149, client: 1
action 149, steps: 4
action 158, incident: a producer goes on
action 158, steps: 4
action 183, incident: io error
action 184, incident: backup
