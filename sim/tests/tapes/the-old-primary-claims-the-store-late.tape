# plimsoll-sim tape 2
# P19: the old primary's claim came just after a takeover, and its successor halted
plan, an object store: yes
plan, topic 0, compacts: yes
action 19, incident: a pair
action 19, rounds: 2
action 19, round 1, then.0, request: transact in Kafka
action 19, round 2, then, what happens: the primary restarts
action 19, round 2, then, after ms: 4000
