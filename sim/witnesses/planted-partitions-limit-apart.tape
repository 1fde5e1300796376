# plimsoll-sim tape 2
# mutant planted-partitions-limit-apart
# P26 after step 28
# the queue jobs of orders#1 has 4 running jobs, and 2 may
plan, topics: 2
plan, topic 1, queues have limits: yes
action 152, request: grow a topic
action 375, incident: a queue is limited
action 375.7, partition: 2
