# plimsoll-sim tape 2
# mutant planted-consumer-assigned-before-force
# P23 after step 13
# Membership { generation: Generation { number: 1, leader: "" }, id: "kafka-1-8", has_epoch: true } has missed no timeout, and is refused: JoinAs("")
action 22, request: consume with an epoch
action 47, incident: kill
