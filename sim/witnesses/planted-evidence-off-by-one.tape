# plimsoll-sim tape 2
# mutant planted-evidence-off-by-one
# P8 after step 16
# nothing is damaged, and a start fails: Halted("topic orders/jobs: short-payload")
action 49, request: work on jobs
action 93, request: produce in sequence
action 94, request: publish
action 94, delay ms: 1500
action 103, incident: power loss
action 103, at a later effect: yes
action 103, after so many: 2
action 105, request: produce in sequence
action 105, delay ms: 1500
action 103, disk0, length of topics/orders/queues/jobs/log/00000000000000000000.log: 1 back from the newest
action 103, disk0, length of topics/orders/queues/jobs/log/00000000000000000000.log #2: 11 back from the newest
