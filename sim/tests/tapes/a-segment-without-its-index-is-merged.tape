# plimsoll-sim tape 2
# P18: a copy kept an index that the primary had lost, and then failed to remove the deleted topic
plan, directories: 2
plan, index stride: 150
plan, thresholds divided by: 64
plan, topic 0, compacts: yes
plan, topic 0, compact max lag ms: 500
plan, topic 0, visible when replicated: yes
action 20, incident: damage after a deletion
action 25, request: share
action 26, request: transact in Kafka
action 31, request: transact in Kafka
action 31, pause: Milliseconds(4)
action 38, incident: a producer goes on
action 38, steps: 4
action 38, step #2: abort
action 40, incident: false torn tail
action 58, incident: lost indexes
action 63, incident: a share group is reset
action 81, incident: a producer goes on
action 81, steps: 12
action 115, request: delete a topic
