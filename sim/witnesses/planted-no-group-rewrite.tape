# plimsoll-sim tape 1
# mutant planted-no-group-rewrite
# P12 after step 1107
# default begins at 9 now, but only offsets below 8 may be removed
plan, pad-forces: 512
plan, retention: consumption
plan, segment bytes: 1024
plan, fetch bytes: 1
plan, clients: 2
plan, thresholds divided by: 1024
client 0, action 6: publishes several at once
client 0, action 6, how many: 8
client 1, action 19: fetches
