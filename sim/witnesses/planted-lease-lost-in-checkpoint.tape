# plimsoll-sim tape 2
# mutant planted-lease-lost-in-checkpoint
# P15 after step 17
# the queue by key of orders delivers offset 0 while client 11 has it
plan, thresholds divided by: 1
plan, topic 0, leases outlast a restart: yes
action 33, request: work on jobs
action 33, queue: ByKey
action 34, request: publish
action 34, messages: 4
action 35, request: work on jobs
action 35, client: topics-2
action 35, queue: ByKey
action 36, request: publish
action 36, messages: 4
action 37, request: publish
action 37, messages: 4
action 96, incident: kill
action 186, request: work on jobs
action 186, queue: ByKey
