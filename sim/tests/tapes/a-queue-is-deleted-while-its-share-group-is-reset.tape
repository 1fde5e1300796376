# plimsoll-sim tape 2
# The checker knew no cause for the refusal
action 29, request: work
action 71, incident: a share group is reset
action 71, queue: Stream
action 71, pause: WithoutForces
action 80, request: delete a queue
