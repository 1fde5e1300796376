# plimsoll-sim tape 2
# The next start missed the queue of the deleted topic
plan, directories: 3
plan, thresholds divided by: 1
plan, topics: 2
action 1, request: consume as a member
action 2, request: publish
action 4, request: publish
action 4, topic: 1
action 6, request: work on jobs
action 6, topic: 1
action 26, request: work on jobs
action 69, incident: stop
action 71, incident: full disk
action 77, incident: a share group is reset
action 84, request: delete a topic
action 84, order of effects: 4
