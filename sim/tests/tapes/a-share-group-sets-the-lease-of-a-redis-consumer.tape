# plimsoll-sim tape 2
# P15 after step 95
# the queue shared of orders delivers offset 1 while client 1 has it
plan, an object store: yes
plan, a store interval: yes
action 198, incident: a pair
action 198, rounds: 2
action 198, round 1, then.3, request: share
action 198, round 1, then.4, request: share
action 198, round 1, then.4, client: kafka-2
action 198, round 1, then, the return, actions meanwhile: 20
action 198, round 1, then, the return.0, request: publish
action 198, round 1, then, the return.1, request: share
action 198, round 1, then, the return.1, step: configure
action 198, round 2, then, the return, actions meanwhile: 5
action 198, round 2, then, the return.0, request: publish
action 198, round 2, then, the return.2, request: share
action 199, request: share
action 199, most: 1
action 202, request: share jobs
action 202, client: redis-1
action 208, request: share
