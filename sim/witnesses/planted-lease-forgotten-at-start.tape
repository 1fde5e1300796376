# plimsoll-sim tape 2
# mutant planted-lease-forgotten-at-start
# P15 after step 18
# the queue stream of orders delivers offset 1 while client 0 has it
plan, topic 0, leases outlast a restart: yes
action 43, request: work
action 48, request: publish
action 51, request: publish
action 53, request: work
action 93, incident: damage
action 95, request: work
action 95, client: topics-1
