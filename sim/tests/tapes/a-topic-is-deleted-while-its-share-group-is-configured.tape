# plimsoll-sim tape 2
# The request was refused with NoTopic, though the configs were stored
action 17, request: share
action 19, request: share
action 19, step: configure
action 19, pause: WithoutForces
action 20, request: publish
action 20, pause: OneIsLate
action 20, effects before it: 5
action 23, request: delete a topic
