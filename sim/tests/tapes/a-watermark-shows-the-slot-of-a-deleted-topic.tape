# plimsoll-sim tape 2
# A repair of topic.toml took the id of the deleted topic from it
plan, file system: posix-torn
plan, topic 0, partitions: 2
action 356, request: transact
action 368, request: delete a topic
action 371, incident: damage
action 371, file #2: SettingsOfTopic
action 371, a start is tried first: yes
action 371, start 2, the repair loses power: Some(150)
action 371, start 2, disk0, dirty sectors of topics/orders/watermark: each by itself
action 371, start 2, disk0, sector 0 of topics/orders/watermark: stale (5)
