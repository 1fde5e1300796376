# plimsoll-sim tape 2
# mutant planted-past-fetched-log-without-name
# P15 after step 60
# after a start QueueExists(Stream) of orders is 1, not {-1}
plan, directories: 3
action 8, request: publish
action 8, client: kafka-1
action 8, messages: 4
action 8, key: abc
action 8, bytes: 30
action 8, delay ms: 100
action 8, bytes #2: 30
action 8, delay ms #2: 5
action 8, key #3: abc
action 8, key #4: 21
action 14, request: publish
action 14, client: kafka-3
action 14, messages: 4
action 14, bytes: 30
action 14, delay ms: 1500
action 14, bytes #2: 30
action 14, delay ms #2: 5
action 14, key #3: rare
action 14, bytes #3: 30
action 14, delay ms #3: 5
action 14, key #4: 21
action 36, request: publish
action 36, key: 21
action 36, bytes: 200
action 36, pause: Effects(0)
action 39, request: publish
action 39, bytes: 200
action 39, pause: WithoutForces
action 40, incident: broken copy
action 40, how: hangs for changes
action 41, request: publish
action 41, delay ms: 5
action 42, request: work
action 61, incident: stop
action 61, start 1, disk0: is lost
action 61, start 1, disk1: fails
action 61, start 2, interrupted: Some(IoError)
action 61, start 2, at: ForceDir
action 61, start 2, after so many: 22
