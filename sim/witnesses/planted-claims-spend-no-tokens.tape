# plimsoll-sim tape 2
# mutant planted-claims-spend-no-tokens
# P26 after step 16
# the queue jobs of orders makes 2 deliveries in a period, and 1 may
plan, topic 0, queues have limits: yes
plan, topic 0, concurrency and rate: (0, 1)
action 86, request: work on jobs
action 94, request: publish
action 155, request: work on jobs
action 156, incident: a queue is limited
action 156.0, a claim: yes
