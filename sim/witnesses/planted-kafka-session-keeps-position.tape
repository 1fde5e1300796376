# plimsoll-sim tape 2
# mutant planted-kafka-session-keeps-position
# P12 after step 21
# offset 0 of orders is gone, but no policy removes it
action 26, request: publish
action 81, incident: a group runs ahead
action 81, a member joins first: yes
action 96, request: consume as a member
action 109, incident: backup
action 109.13, request: consume as a member
action 124, request: read
action 124, client: kafka-1
