# plimsoll-sim tape 2
# The fetch added the last delivery of another partition to the same reply
plan, ballast bytes: 8192
plan, topics: 2
action 2, request: share
action 6, incident: a producer goes on
action 6, steps: 4
action 6, topic #2: 1
action 8, incident: a producer goes on
action 8, step: commit
action 34, incident: damage
action 35, request: share
action 35, client: kafka-2
action 35, pause: WithoutForces
action 37, request: share
action 37, configures first: yes
action 44, request: share
action 55, incident: an end on a full disk
action 62, request: share
action 62, pause: OneIsLate
action 63, request: share jobs
action 63, client: redis-1
action 63, step: claim
