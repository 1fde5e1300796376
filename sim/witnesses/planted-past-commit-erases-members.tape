# plimsoll-sim tape 2
# mutant planted-past-commit-erases-members
# P23 after step 31
# Membership { generation: Generation { number: 6, leader: "" }, id: "kafka-2-68", has_epoch: true } has missed no timeout, and is refused: JoinAs("")
action 4, request: consume with an epoch
action 4, static: yes
action 46, incident: members go on
action 46, turns: 12
action 46, turn 0, step: leave
action 46, turn 9, step: old epoch
action 50, request: consume with an epoch
action 50, client: kafka-2
action 50, step: leave
action 52, request: consume with an epoch
action 52, step: consume
action 59, request: consume with an epoch
action 59, step: consume
action 59, commits: yes
action 59, pause: WithoutForces
action 61, incident: kill
action 61, at a later effect: yes
action 61, after so many: 4
action 62, request: consume with an epoch
action 62, client: kafka-2
action 63, request: consume with an epoch
action 63, client: kafka-2
