# plimsoll-sim tape 2
# mutant planted-consumer-granted-before-release
# P25 after step 10
# kafka-2-17 gets PartitionId { topic_id: 23224311248504486366241683743778251470, index: 2 }, which kafka-1-12 has not released
plan, topic 0, partitions: 3
action 8, incident: members go on
