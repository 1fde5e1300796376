# plimsoll-sim tape 2
# P15 after step 26
# the queue by key of orders delivers offset 1 before offset 0 of its key is durably done
plan, topics: 2
action 3, request: produce in sequence
action 4, incident: io error
action 4, at: Read
action 7, request: produce in sequence
action 7, messages: 2
action 7, key: abc
action 7, key #2: abc
action 14, request: produce in sequence
action 17, request: work on jobs
action 17, queue: ByKey
