# plimsoll-sim tape 2
# mutant drop-force-dir-of-log
# P12 after step 54
# segment 3 of __kafka_commits is merged, and none of [0, 6, 8, 12] durably has its offsets
plan, file system: ext4
plan, thresholds divided by: 64
plan, topic 0, retains: Unconsumed
action 14, request: consume with an epoch
action 16, request: work
action 17, incident: a read during a commit
