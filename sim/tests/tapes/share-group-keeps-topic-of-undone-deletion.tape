# plimsoll-sim tape 2
# P1: a share group forgot a topic whose deletion a power loss then undid.
plan, topics: 2
action 6, request: work
action 6, topic: 1
action 11, request: work
action 14, request: share
action 14, queue: Stream
action 38, request: delete a topic
action 38, pause: Effects(0)
action 39, incident: power loss
action 39, at a later effect: yes
action 39, after so many: 1
action 40, request: share
action 40, queue: Stream
action 40, order of effects: 3
action 72, request: share
action 72, queue: Stream
