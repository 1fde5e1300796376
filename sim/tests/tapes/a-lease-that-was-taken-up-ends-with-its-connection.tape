# plimsoll-sim tape 2
# P15 after step 23
# the queue jobs of orders delivers offset 2 while client 0 has it
plan, topic 0, leases outlast a restart: yes
action 3, request: publish
action 3, messages: 2
action 3, delay ms #2: 100
action 8, request: work on jobs
action 9, request: publish
action 19, incident: kill
action 19, at a later effect: yes
action 19, at: Remove
action 82, request: work on jobs
action 114, request: work on jobs
action 122, request: transact
action 122, messages #2: 4
action 122, delay ms #2: 1500
action 123, request: publish
action 123, pause: OneIsLate
action 125, request: transact
action 125, finishes: yes
action 150, incident: disconnect
action 155, request: work on jobs
