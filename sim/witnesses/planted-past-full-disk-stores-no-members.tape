# plimsoll-sim tape 2
# mutant planted-past-full-disk-stores-no-members
# P23 after step 25
# Membership { generation: Generation { number: 2, leader: "" }, id: "kafka-1-13", has_epoch: true } has missed no timeout, and is refused: JoinAs("")
action 3, request: consume with an epoch
action 3, client: kafka-3
action 4, incident: full disk
action 6, incident: members go on
action 6, turn 1, assignor: Some(range)
action 6, turn 5, step: consume
action 46, incident: stop
