# plimsoll-sim tape 2
# mutant planted-kafka-old-assignment-kept
# P5 after step 12
# Membership { generation: Generation { number: 2, leader: "sim-8a6810ba4ddedee8c3ee39ed29d152e9" }, id: "sim-8a6810ba4ddedee8c3ee39ed29d152e9", has_epoch: false } gets the logs [0], which its leader has not said
action 27, request: consume as a member
action 34, request: consume as a member
action 37, request: consume as a member
action 40, request: delete a topic
action 43, request: consume as a member
action 43, step: rejoin
action 44, request: consume as a member
