# plimsoll-sim tape 2
# P24 after step 32
# Transaction(Step(0, Commit)) is refused without a cause: Fenced
action 15, incident: a producer goes on
action 15, client: 2
action 15, steps: 12
action 26, request: delete a topic
action 26, client: kafka-1
action 70, incident: power loss
action 73, incident: a producer goes on
action 73, client: 2
action 73, step: commit
