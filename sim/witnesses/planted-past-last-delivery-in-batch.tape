# plimsoll-sim tape 2
# mutant planted-past-last-delivery-in-batch
# P15: a last delivery came in a batch, so another job could make it a dead letter.
action 1, request: publish
action 3, request: publish
action 5, request: work on jobs
action 8, request: work on jobs
action 8, most: 3
action 12, incident: kill
action 20, request: work on jobs
action 20, step: reserve
action 20, most: 3
