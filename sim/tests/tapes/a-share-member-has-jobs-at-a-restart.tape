# plimsoll-sim tape 2
# P22 after step 170
# after 60 s the queue jobs of orders still owes offset 0
action 7, incident: a group runs ahead
action 14, request: transact
action 22, incident: a group runs ahead
action 24, request: share
action 53, request: work on jobs
action 62, request: share
action 62, client: kafka-3
action 66, request: share
action 66, queue: Jobs
action 121, request: share
action 121, queue: Jobs
action 153, request: publish
action 153, client: redis-1
action 153, trims: yes
action 186, incident: power loss
calm, a share consumer works #2: yes
