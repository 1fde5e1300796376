# plimsoll-sim tape 2
# mutant planted-past-old-file-keeps-name
# P22 after step 36
# after 60 s the key of offset 10 of orders is not compacted
plan, topic 0, compacts: yes
plan, topic 0, compact max lag ms: 500
action 114, request: produce in sequence
action 209, request: publish
action 209, client: kafka-1
action 209, messages: 4
action 209, key: abc
action 209, bytes #3: 30
action 209, key #4: abc
action 209, pause: WithoutForces
action 213, request: publish
action 213, pause: Milliseconds(1200)
action 216, request: produce in sequence
action 226, request: publish
action 226, client: kafka-3
action 226, pause: WithoutForces
action 227, request: publish
action 227, pause: WithoutForces
action 228, request: publish
action 271, request: publish
action 271, client: redis-2
action 278, request: publish
action 278, client: redis-1
action 278, key: abc
action 278, bytes: 200
action 286, request: publish
action 286, client: kafka-1
action 286, pause: PrimaryOnly
action 304, incident: io error
action 304, at: ForceDir
action 304, after so many: 1
action 322, request: produce in sequence
action 322, pause: Milliseconds(60)
