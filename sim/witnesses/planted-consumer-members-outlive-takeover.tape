# plimsoll-sim tape 2
# mutant planted-consumer-members-outlive-takeover
# P23 after step 48
# Membership { generation: Generation { number: 1, leader: "" }, id: "kafka-1-10", has_epoch: true } is still a member after a restore or a takeover
plan, directories: 3
plan, topic 0, compacts: yes
action 2, request: consume with an epoch
action 10, incident: takeover after a deletion
