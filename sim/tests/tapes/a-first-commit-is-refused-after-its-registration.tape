# plimsoll-sim tape 2
# P22 after step 112
# after 60 s orders retains Unconsumed, and still has the segments [0, 6]
plan, directories: 3
plan, topic 0, retains: Unconsumed
action 386, request: publish
action 386, key: 21
action 386, bytes: 30
action 386, delay ms: 1500
action 386, at a time: yes
action 391, request: work
action 457, request: publish
action 457, client: redis-2
action 457, key: 21
action 457, delay ms: 5
action 462, request: work on jobs
action 479, request: publish
action 479, bytes: 30
action 479, delay ms: 5
action 495, request: share
action 497, request: work on jobs
action 501, incident: a share group is reset
action 501, queue: Jobs
action 501, pause: WithoutForces
action 513, incident: a share group is reset
action 513, queue: Stream
action 516, incident: power loss
action 516, at a later effect: yes
action 516, after so many: 3
action 517, request: consume a partition
action 517, commits for a deleted topic: yes
action 517, pause: WithoutForces
action 518, request: delete a topic
action 560, request: work on jobs
