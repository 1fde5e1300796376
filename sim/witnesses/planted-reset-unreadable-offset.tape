# plimsoll-sim tape 2
# mutant planted-reset-unreadable-offset
# P5 after step 18
# after a start Committed(Ordered) of orders is -1, not {0, 3}
action 507, incident: a group runs ahead
action 566, incident: damage
action 566, file: GroupOffset
action 566, a start is tried first: yes
