# plimsoll-sim tape 2
# The checker knew no cause for telling this producer to try again
plan, an object store: yes
plan, copy timeout ms: 5000
plan, odd settings: yes
plan, max unanswered: 1
plan, a store interval: yes
action 10, incident: a pair
action 10, rounds: 4
action 10, round 3, then, the return, actions meanwhile: 20
action 10, round 3, then, the return.2, request: produce in sequence
action 10, round 4, actions meanwhile: 20
action 10, round 4.9, request: produce in sequence
action 17, incident: a pair
action 17, rounds: 2
action 17, round 2, then.1, request: produce in sequence
action 17, round 2, then.3, request: produce in sequence
action 17, round 2, then.3, mishap: old sequence
action 17, round 2, then, what happens: the primary is cut off
action 17, round 2, then, the partner loses power: yes
