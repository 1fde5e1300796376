# plimsoll-sim tape 2
# mutant planted-removal-before-start
# P12 after step 18
# segment 0 of .commit is removed, [1] are left, and the durable start is 0
plan, commit log bytes: 1500
plan, topics: 2
action 2, request: transact in Kafka
action 15, incident: a producer goes on
action 15, topic: 1
action 17, incident: a producer goes on
action 17, steps: 4
action 17, step #3: commit
action 55, request: transact in Kafka
action 55, step: commit
action 55, pause: WithoutForces
action 57, request: publish
action 57, order of effects: 2
