# plimsoll-sim tape 2
# mutant planted-length-only-recovery
# P1 after step 30
# offset 7 of orders was DURABLE, and is lost after a start
plan, topic 0, roll ms: 30
action 13, incident: a producer goes on
action 13, steps: 12
action 21, request: publish with an id
action 21, bytes: 200
action 33, request: transact in Kafka
action 51, request: publish with an id
action 56, incident: damage
action 56, segment from the end: 6
action 56, percent into it: 75
action 56, a start is tried first: yes
