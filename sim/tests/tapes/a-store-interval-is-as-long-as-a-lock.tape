# plimsoll-sim tape 2
# P22 after step 177
# after 60 s the queue shared of orders still owes offset 48
plan, an object store: yes
plan, segment bytes: 2048
plan, fetch bytes: 300
plan, thresholds divided by: 1
plan, a store interval: yes
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 1000
action 7, request: publish
action 9, request: share
action 9, configures first: yes
action 61, incident: stop
action 71, request: share
action 73, incident: damage after a deletion
action 73, a reader finds it: yes
action 73, a start is tried first: yes
action 77, request: publish
action 78, request: share
calm, a share consumer works: yes
