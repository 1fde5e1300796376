# plimsoll-sim tape 2
# mutant planted-removal-before-checkpoint
# P15 after step 27
# the queue shared removes the confirmation of offset 0
plan, file system: posix-torn
plan, severity: 4
plan, favourite action: 12
plan, actions: 200
plan, commit log bytes: 6000
plan, space ahead: 512
plan, ballast bytes: 8192
plan, recent bytes: 0
plan, fetch bytes: 300
plan, thresholds divided by: 64
action 131, request: share
action 132, request: publish
action 132, client: line-2
action 132, bytes: 30
action 132, pause: Milliseconds(4)
action 141, request: share
action 141, pause: Milliseconds(4)
action 149, request: publish with an id
action 149, client: line-2
action 150, request: transact
action 150, client: topics-1
action 150, messages: 4
action 150, bytes: 30
action 150, bytes #2: 30
action 150, messages #2: 2
action 150, key #5: abc
action 150, pause: PrimaryOnly
action 157, request: publish
action 157, client: kafka-1
action 157, bytes: 30
action 157, pause: OneIsLate
action 157, effects before it: 7
action 160, request: publish
action 160, client: line-2
action 160, bytes: 200
action 160, pause: WithoutForces
action 166, request: share jobs
action 166, client: line-2
action 166, pause: Effects(5)
action 168, request: share
action 168, client: kafka-2
