# plimsoll-sim tape 2
# P10: a start fetched the number of partitions from a copy, and replaced topic.toml while the log had the clean mark
plan, directories: 3
plan, topics: 2
action 45, incident: power loss
action 45, start 1, disk2: fails
action 47, request: publish
action 47, topic: 1
action 51, request: grow a topic
action 51, pause: WithoutForces
action 61, incident: power loss
action 61, at a later effect: yes
action 61, at a tender spot: yes
action 61, spot: (ForceDir, /orders)
action 79, request: publish
action 79, topic: 1
action 79, order of effects: 1
action 61, start 1, disk0: hangs
action 61, start 1, interrupted: Some(Kill)
action 61, start 1, at a tender spot: yes
