# plimsoll-sim tape 2
# The share group's new queue begins at the end, and the checker missed its earlier messages
plan, topics: 2
action 4, request: publish
action 4, topic: 1
action 5, request: work
action 5, topic: 1
action 6, request: work
action 16, request: share
action 16, queue: Stream
action 23, request: share
action 23, pause: WithoutForces
action 27, request: share jobs
action 27, pause: OneIsLate
action 29, request: share
action 29, client: kafka-2
action 29, queue: Stream
action 37, request: delete a queue
action 37, topic: 1
action 51, request: follow the leader
action 51, pause: Milliseconds(4)
action 57, request: work
action 57, topic: 1
