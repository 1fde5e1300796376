# plimsoll-sim tape 2
# XREADGROUP NOACK is a delivery too, so a primary that may have a successor refuses it (P14, P15).
plan, an object store: yes
plan, copy timeout ms: 5000
action 20, incident: a pair
action 20, rounds: 4
action 20, round 2, then, the return, actions meanwhile: 20
action 20, round 2, then, the return.18, request: work
action 20, round 2, then, the return.19, request: produce in sequence
action 20, round 4, then.0, request: produce in sequence
action 20, round 4, then, what happens: the store fails for both
action 20, round 4, then, the link too: yes
action 20, round 4, then, alone.2, request: publish
action 20, round 4, then, alone.2, client: redis-1
action 20, round 4, then, alone.3, request: work
action 20, round 4, then, alone.3, client: redis-1
action 20, round 4, then, alone.3, step: take
