# plimsoll-sim tape 2
# mutant planted-consumer-restart-frees-revoked
# P25 after step 325
# kafka-3-22 gets PartitionId { topic_id: 23224311248504486366241683743778251470, index: 2 }, which kafka-2-17 has not released
plan, topic 0, partitions: 3
action 8, incident: members go on
action 8, turn 5, step: rejoin
action 8, turn 5, assignor: Some(range)
action 47, incident: kill
action 47, at a later effect: yes
action 82, request: consume with an epoch
action 82, step: leave
