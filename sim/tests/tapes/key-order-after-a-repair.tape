# plimsoll-sim tape 2
# P15 after step 31
# the queue by key of orders delivers offset 6 before offset 4 of its key is durably done
action 27, request: publish
action 27, messages: 4
action 27, key: rare
action 27, key #2: abc
action 27, delay ms #2: 1500
action 44, request: publish
action 44, key: abc
action 49, request: publish
action 49, messages: 4
action 49, delay ms: 100
action 49, key #2: abc
action 49, delay ms #2: 100
action 50, request: work on jobs
action 50, queue: ByKey
action 165, incident: damage
action 165, file: Journal(ByKey)
action 165, percent into it: 87
action 186, incident: power loss
