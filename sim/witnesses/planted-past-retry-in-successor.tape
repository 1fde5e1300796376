# plimsoll-sim tape 2
# mutant planted-past-retry-in-successor
# P2 after step 30
# nobody has published offset 3 of orders: Content { key: None, value: "0.", headers: [("plimsoll-queue", "by key")] }
action 397, request: work on jobs
action 397, queue: ByKey
action 398, request: produce in sequence
action 400, request: produce in sequence
action 401, request: work on jobs
action 401, queue: ByKey
action 402, incident: kill
action 403, request: work on jobs
action 403, queue: ByKey
action 403, lease ms: 20
action 404, request: work on jobs
action 404, pause: Milliseconds(1200)
action 431, request: delete a topic
action 432, request: work on jobs
action 432, queue: ByKey
