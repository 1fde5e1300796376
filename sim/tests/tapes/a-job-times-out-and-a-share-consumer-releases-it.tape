# plimsoll-sim tape 2
# P15 after step 166
# a dead letter of orders lacks its reason: MessageContent { key: None, value: "0.", headers: [("dead-topic", "orders"), ("dead-group", "by key"), ("dead-offset", "0"), ("dead-deliveries", "2"), ("dead-reason", "aborted"), ("dead-time", "1800000096764"), ("dead-error", "timed out after 3 s")] }
plan, lost-disk: yes
plan, damage: yes
plan, an object store: yes
plan, topic 0, leases outlast a restart: yes
plan, topic 0, luck with the store: 3
action 53, incident: a pair
action 53, direct replication: yes
action 53, round 1, a quiet minute: yes
action 53, round 1, then, actions meanwhile: 20
action 53, round 1, then.0, request: share jobs
action 53, round 1, then.13, request: publish with an id
action 53, round 1, then.16, request: work on jobs
action 53, round 1, then.16, queue: ByKey
action 53, round 1, then.18, request: follow the leader
action 53, round 1, then.18, order of effects: 3
action 53, round 1, then.19, request: work on jobs
action 53, round 1, then.19, client: line-2
action 53, round 1, then.19, queue: ByKey
action 53, round 1, then.19, step: timeout
action 53, round 1, then.19, order of effects: 1
action 53, round 1, then.19, pause: Milliseconds(60)
action 53, round 1, then, what happens: the primary is lost
action 53, round 1, then, after an outage of the store: yes
action 53, round 1, then, alone.0, request: publish
action 53, round 1, then, alone.0, client: kafka-1
action 53, round 1, then, alone.0, bytes: 30
action 53, round 1, then, alone.0, replicated: yes
action 53, round 1, then, alone.0, order of effects: 4
action 53, round 1, then, alone.2, request: work on jobs
action 53, round 1, then, alone.2, queue: ByKey
action 53, round 1, then, alone.2, order of effects: 2
action 53, round 1, then, alone.2, pause: Effects(0)
action 53, round 1, then, alone.3, request: share
action 53, round 1, then, the return, the partner loses power: yes
action 53, round 1, then, the return, within so many changes: 100
action 53, round 1, then, the return, after: 98
action 54, request: work on jobs
action 58, request: share
action 58, queue: ByKey
action 64, request: share
action 64, queue: ByKey
action 66, request: share
action 66, queue: ByKey
action 66, result: release
