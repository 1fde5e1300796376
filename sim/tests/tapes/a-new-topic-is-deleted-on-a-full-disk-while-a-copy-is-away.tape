# plimsoll-sim tape 2
# Its leftover was empty, and the start was refused because the stale copy had the topic
plan, directories: 3
plan, ballast bytes: 8192
action 2, request: publish
action 2, bytes: 30
action 23, incident: an end on a full disk
action 23, step: offset
action 23, bytes: 200
action 23, publishes: 1
action 24, incident: a group runs ahead
action 32, incident: io error
action 32, at: Force
action 37, request: work
action 37, pause: Effects(2)
action 38, request: transact in Kafka
action 38, order of effects: 4
action 66, incident: io error
action 66, after so many: 1
action 83, request: delete a topic
