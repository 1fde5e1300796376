# plimsoll-sim tape 2
# P10: a RESERVE passed removed jobs and was refused, so its record was never written, and the stop halted
plan, directories: 3
plan, max pending: 4
plan, topic 0, retains: ByBytes
action 3, request: work
action 4, request: transact
action 4, messages #2: 4
action 6, request: work
action 6, most: 1
action 39, request: work
action 39, client: redis-1
action 40, request: transact
action 40, messages: 4
action 40, bytes: 200
action 40, bytes #3: 200
action 47, request: transact
action 47, bytes #2: 200
action 47, pause: WithoutForces
action 48, request: transact
action 48, finishes: yes
action 48, order of effects: 1
action 48, pause: Effects(0)
action 57, incident: a group runs ahead
action 97, request: work
action 97, pause: Milliseconds(1200)
action 111, request: work
action 111, client: topics-2
action 115, incident: damage
