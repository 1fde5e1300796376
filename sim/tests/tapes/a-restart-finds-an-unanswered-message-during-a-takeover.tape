# plimsoll-sim tape 2
# P19 after step 54
# offset 3 of orders was only on the old primary, and is not set aside
plan, an object store: yes
action 42, incident: a pair
action 42, round 1, then.0, request: publish
action 42, round 1, then.1, request: publish
action 42, round 1, then.2, request: follow the leader
action 42, round 1, then.3, request: publish
action 42, round 1, then.4, request: publish
action 42, round 1, then.4, order of effects: 4
action 42, round 1, then.4, pause: Effects(5)
action 42, round 1, then, what happens: the primary restarts
action 42, round 1, then, after ms: 4750
action 42, direct replication: yes
