# plimsoll-sim tape 2
# The segment was kept for a compaction that never began, and the stop timed out
plan, directories: 3
plan, an object store: yes
plan, topic 0, compacts: yes
action 5, incident: damage after a deletion
action 37, request: publish with an id
action 37, key: abc
action 37, tombstone: yes
action 79, request: publish
action 79, bytes: 200
action 82, request: publish
action 82, messages: 2
action 84, incident: stop
action 87, request: purge
action 87, offset: near the end
action 87, pause: Effects(2)
action 90, request: publish with an id
action 90, pause: WithoutForces
action 92, incident: stop
