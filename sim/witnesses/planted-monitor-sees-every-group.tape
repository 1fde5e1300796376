# plimsoll-sim tape 2
# mutant planted-monitor-sees-every-group
# P14 after step 19
# a monitor without the rights sees the commit of members in partition 0 of orders
plan, a file of users: yes
action 231, incident: members go on
action 231, turns: 12
action 231, turn 3, step: consume
action 231, turn 6, step: consume
action 239, request: consume with an epoch
action 239, step: consume
action 239, commits: yes
action 326, incident: a lag monitor
