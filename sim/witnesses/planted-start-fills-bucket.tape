# plimsoll-sim tape 2
# mutant planted-start-fills-bucket
# P26 after step 20
# the queue jobs of orders makes 2 deliveries in a period, and 1 may
plan, topic 0, queues have limits: yes
plan, topic 0, concurrency and rate: (0, 1)
action 39, incident: a queue is limited
action 39.1, a kill: yes
