# plimsoll-sim tape 2
# mutant planted-kafka-old-assignment-kept
# P5 after step 13
# Membership { generation: Generation { number: 3, leader: "sim-4da225965107809d6f9ced66c563226c" }, id: "sim-4da225965107809d6f9ced66c563226c", has_epoch: false } gets the logs [0], which its leader has not said
action 21, request: work
action 22, request: consume as a member
action 22, client: kafka-3
action 22, pause: WithoutForces
action 27, request: consume as a member
action 28, incident: a job stays behind
action 34, request: consume as a member
action 37, request: consume as a member
action 40, request: consume as a member
action 40, client: kafka-2
action 43, request: consume as a member
action 43, step: rejoin
action 44, request: consume as a member
