# plimsoll-sim tape 2
# P15: a repair moves a work queue back, and its cancelled job stays cancelled.
action 100, request: work on jobs
action 100, queue: ByKey
action 103, request: produce in sequence
action 111, request: publish with an id
action 115, request: publish
action 116, request: publish
action 142, request: produce in sequence
action 149, request: publish
action 150, request: publish
action 152, request: produce in sequence
action 154, request: publish
action 160, request: publish
action 168, request: work on jobs
action 168, queue: ByKey
action 168, step: cancel
action 172, incident: damage
action 172, file: Journal(ByKey)
action 172, percent into it: 51
