# plimsoll-sim tape 2
# P6 after step 61
# a group will get at most 2 messages, and is shown as GROUP name=ordered committed=3 lag=3 held=no
plan, directories: 3
plan, pad forces: 512
plan, ballast bytes: 8192
plan, fetch bytes: 300
plan, replicated XADD: yes
plan, topic 0, partitions: 2
plan, topic 0, retains: ByBytes
plan, topic 0, roll ms: 30
plan, topic 0, record rule: Some(LogAppendTime)
action 1, incident: kill
action 1, start 1, disk0: is lost
action 2, request: follow the leader
action 3, incident: power loss
action 4, request: publish
action 4, client: redis-1
action 4, pause: WithoutForces
action 5, request: produce in sequence
action 5, pause: WithoutForces
action 7, request: produce in sequence
action 7, codec: gzip
action 7, pause: WithoutForces
action 11, request: consume as a member
action 11, client: kafka-2
action 11, order of effects: 3
action 11, pause: Milliseconds(4)
action 17, incident: power loss
action 18, request: alter a topic
action 18, pause: WithoutForces
action 21, incident: a group runs ahead
action 23, request: set a record rule
