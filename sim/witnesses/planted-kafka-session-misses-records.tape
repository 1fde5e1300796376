# plimsoll-sim tape 2
# mutant planted-kafka-session-misses-records
# P12 after step 8
# offset 0 of orders is gone, but no policy removes it
action 90, request: follow the leader
action 107, request: follow the leader
action 108, request: publish
action 111, request: follow the leader
