# plimsoll-sim tape 2
# mutant planted-consumer-old-epoch-commits
# P25 after step 24
# Membership { generation: Generation { number: 1, leader: "" }, id: "kafka-1-11", has_epoch: true } commits for race:france, which another has got
plan, topics: 2
action 1, request: consume with an epoch
action 25, incident: members go on
action 25, turn 0, step: consume
action 25, turn 3, step: consume
action 26, incident: members go on
action 26, turns: 12
action 26, turn 9, step: old epoch
action 26, turn 9, commits: yes
