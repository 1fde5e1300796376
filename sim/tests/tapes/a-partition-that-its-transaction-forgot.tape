# plimsoll-sim tape 2
# P22: a repair lost the state that added a partition, so the abort left the transaction open there
plan, ballast bytes: 8192
plan, topics: 2
plan, topic 0, compacts: yes
plan, topic 0, compact max lag ms: 500
action 21, incident: an end on a full disk
action 23, incident: damage
action 26, incident: a producer goes on
action 26, steps: 12
action 26, topic #8: 1
action 29, incident: damage
action 29, file #3: KafkaCommits
