# plimsoll-sim tape 2
# mutant planted-past-restart-fails-last-delivery
# P15: a job became a dead letter because the broker was restarted.
action 1, request: publish
action 3, request: publish
action 5, request: work on jobs
action 8, request: work on jobs
action 8, most: 1
action 12, incident: kill
action 20, request: work on jobs
action 20, step: reserve
action 20, most: 1
action 25, incident: kill
