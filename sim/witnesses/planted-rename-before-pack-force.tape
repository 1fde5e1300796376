# plimsoll-sim tape 2
# mutant planted-rename-before-pack-force
# P12 after step 48
# segment 3 of __kafka_commits is merged, and none of [0, 6, 8, 12] durably has its offsets
plan, thresholds divided by: 64
plan, topic 0, retains: Unconsumed
action 14, request: consume with an epoch
action 16, request: work
action 17, incident: a read during a commit
action 17, messages: 4
action 17, delay ms #3: 1500
