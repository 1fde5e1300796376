# plimsoll-sim tape 2
# P15: a queue with order=key delivered the jobs after a reset before that was durable
plan, thresholds divided by: 1
action 5, request: work on jobs
action 5, queue: ByKey
action 7, request: transact in Kafka
action 22, request: transact
action 22, key: abc
action 22, pause: WithoutForces
action 27, incident: a group runs ahead
action 50, request: transact in Kafka
action 64, request: publish
action 64, key: abc
action 71, request: publish
action 77, request: publish
action 108, incident: a share group is reset
action 108, queue: ByKey
action 108, offset: end
action 109, request: work on jobs
action 109, queue: ByKey
