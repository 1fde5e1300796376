# plimsoll-sim tape 2
# P24 after step 47
# Transaction(Step(1, Commit)) is refused without a cause: Fenced
plan, topic 0, retains: Unconsumed
action 2, incident: a producer goes on
action 2, client: 2
action 3, incident: a producer goes on
action 3, steps: 12
action 7, request: transact in Kafka
action 7, client: kafka-3
action 14, request: transact in Kafka
action 14, step: abort
action 14, order of effects: 4
action 14, pause: Effects(2)
action 18, incident: a group runs ahead
action 23, incident: kill
action 23, at a later effect: yes
action 23, at a tender spot: yes
action 23, spot: (ForceDir, /orders)
action 24, incident: a group runs ahead
action 23, write in progress to topics/orders/watermark at 0: 48 bytes done
action 26, incident: a producer goes on
action 26, client: 2
action 26, steps: 12
action 26, step #3: commit
