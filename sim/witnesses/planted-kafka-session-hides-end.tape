# plimsoll-sim tape 2
# mutant planted-kafka-session-hides-end
# P6 after step 9
# a session omits orders, whose end has moved from 0 to 1
action 57, request: follow the leader
action 59, request: produce in sequence
action 95, request: follow the leader
action 95, session: continues
action 108, request: produce in sequence
action 110, request: poll
action 110, offset: end
action 110, session: continues
