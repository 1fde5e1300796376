# plimsoll-sim tape 2
# P5: a transaction's offset for a deleted topic replaced the commit in a later one, whose deletion was then undone
plan, space ahead: 512
plan, thresholds divided by: 64
plan, topic 0, retains: DropOldest
action 8, incident: a producer goes on
action 8, client: 2
action 8, steps: 12
action 8, step #11: offset
action 20, request: produce in sequence
action 21, request: delete a topic
action 23, incident: an end on a full disk
action 23, step #10: offset
action 26, incident: a producer goes on
action 26, steps: 4
action 26, step: commit
action 26, messages #3: 4
action 26, delay ms #4: 100
action 30, request: work on jobs
action 31, request: produce in sequence
action 32, request: transact in Kafka
action 35, request: publish
action 37, incident: a group runs ahead
action 40, incident: full disk
action 41, request: work on jobs
action 53, request: delete a topic
action 87, request: transact in Kafka
action 87, client: kafka-3
action 87, step: commit
action 119, incident: power loss
