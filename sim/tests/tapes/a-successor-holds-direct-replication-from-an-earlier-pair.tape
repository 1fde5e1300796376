# plimsoll-sim tape 2
# P14 after step 111
# Log(0, Queue(Jobs, Reserve { max: 50, lease_ms: 5000 })) is refused without a cause: UnknownEnd
plan, an object store: yes
plan, thresholds divided by: 64
plan, replicated wait ms: 0
plan, a store interval: yes
action 430, incident: a pair
action 430, direct replication: yes
action 430, round 1, actions meanwhile: 20
action 430, round 1.15, request: work on jobs
action 430, round 1, then, what happens: the store fails for both
action 492, incident: takeover
action 516, incident: a pair
action 516, the partner loses power: yes
action 516, round 1, then, what happens: the primary is cut off
action 516, round 1, then, the return, actions meanwhile: 20
action 516, round 1, then, the return.0, request: work on jobs
