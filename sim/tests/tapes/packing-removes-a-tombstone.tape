# plimsoll-sim tape 2
# P20 after step 33
# offset 0 of orders is there, and its tombstone at 3 is gone
plan, compact by default: yes
plan, topic 0, packs: yes
plan, topic 0, compacts: yes
action 1, request: publish with an id
action 1, messages: 2
action 1, key: 21
action 8, request: publish
action 8, messages: 4
action 8, key: abc
action 8, key #2: 21
action 8, tombstone #2: yes
action 10, incident: a job stays behind
action 18, incident: power loss
