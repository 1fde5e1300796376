# plimsoll-sim tape 2
# P13 after step 65
# Log(1, Queue(Stream, Reserve { max: 100, lease_ms: 10000 })) is refused without a cause: QueueFull
plan, max pending: 4
plan, topics: 2
plan, topic 1, retains: Reject
plan, topic 1, leases outlast a restart: yes
action 10, request: work
action 10, topic: 1
action 11, request: publish
action 11, client: kafka-1
action 11, topic: 1
action 11, codec: gzip
action 11, more messages: 5
action 118, request: publish
action 121, request: work on jobs
action 135, request: work on jobs
action 135, step: cancel
action 135, pause: Effects(1)
action 138, request: work
action 138, topic: 1
action 138, pause: WithoutForces
action 139, incident: power loss
