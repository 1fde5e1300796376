# plimsoll-sim tape 2
# mutant planted-truncate-without-evidence
# P1 after step 20
# offset 5 of orders was DURABLE, and is lost after a start
plan, segment bytes: 67108864
action 402, incident: a group runs ahead
action 508, request: publish with an id
action 508, messages: 2
action 515, request: publish
action 525, incident: damage
action 525, a start is tried first: yes
