# plimsoll-sim tape 2
# mutant planted-past-early-report-releases
# P25 after step 14
# kafka-1-13 gets PartitionId { topic_id: 23224311248504486366241683743778251470, index: 0 }, which kafka-3-8 has not released
action 10, request: consume with an epoch
action 10, client: kafka-3
action 10, assignor: Some(range)
action 20, incident: members go on
action 20, turn 2, step: consume
action 20, turn 5, in parts: yes
