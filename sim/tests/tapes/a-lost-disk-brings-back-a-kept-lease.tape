# plimsoll-sim tape 2
# P13 after step 45
# Log(0, Queue(Stream, Reserve { max: 50, lease_ms: 5000 })) is refused without a cause: QueueFull
plan, directories: 3
plan, max pending: 4
plan, topic 0, packs: yes
plan, topic 0, leases outlast a restart: yes
action 14, incident: a job stays behind
action 27, request: work
action 27, client: line-2
action 33, incident: a job stays behind
action 33, interrupted: Some(Kill)
action 33, at: Create
action 36, request: work
action 36, pause: PrimaryOnly
action 37, request: work on jobs
action 37, pause: PrimaryOnly
action 33, start 1, disk0: is lost
action 61, request: work
action 62, request: work
