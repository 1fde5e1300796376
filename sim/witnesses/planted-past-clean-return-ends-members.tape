# plimsoll-sim tape 2
# mutant planted-past-clean-return-ends-members
# P23 after step 74
# Membership { generation: Generation { number: 1, leader: "" }, id: "kafka-1-112", has_epoch: true } has missed no timeout, and is refused: JoinAs("")
plan, directories: 3
action 19, incident: kill
action 19, start 1, interrupted: Some(PowerLoss)
action 19, start 1, after so many: 35
action 20, request: follow the leader
action 19, start 1, start 1, interrupted: Some(IoError)
action 30, incident: damage
action 30, actions meanwhile: 20
action 30.2, request: consume with an epoch
