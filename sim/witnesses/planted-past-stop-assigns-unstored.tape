# plimsoll-sim tape 2
# mutant planted-past-stop-assigns-unstored
# P25 after step 14
# kafka-3-38 gets PartitionId { topic_id: 23224311248504486366241683743778251470, index: 0 }, which kafka-1-8 has not released
action 1, request: consume with an epoch
action 1, pause: WithoutForces
action 5, incident: stop
action 8, request: consume with an epoch
action 8, client: kafka-3
