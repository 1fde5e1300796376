# plimsoll-sim tape 2
# mutant planted-kafka-old-assignment-kept
# P5 after step 18
# Membership { generation: Generation { number: 2, leader: "sim-3048a81480b3a13d87b78d140fcdfb2e" }, id: "sim-3048a81480b3a13d87b78d140fcdfb2e" } gets the logs [0], which its leader has not said
action 1, incident: power loss
action 2, request: consume as a member
action 2, client: kafka-2
action 3, request: publish
action 5, request: consume as a member
action 5, client: kafka-2
action 13, request: consume as a member
action 13, client: kafka-3
action 14, request: consume as a member
action 16, request: consume as a member
action 16, client: kafka-2
action 16, step: heartbeat
action 24, request: consume as a member
action 24, client: kafka-2
action 29, request: consume as a member
action 29, client: kafka-2
