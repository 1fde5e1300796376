# plimsoll-sim tape 2
# mutant planted-kafka-tombstone-goes-first
# P20 after step 15
# offset 0 of orders is there, and its tombstone at 1 is gone
plan, topic 0, compacts: yes
action 103, request: publish with an id
action 103, key: 21
action 103, bytes: 200
action 138, request: publish
action 138, messages: 4
action 138, key: 21
action 138, tombstone: yes
action 138, bytes #2: 200
action 145, request: publish
action 145, key: foobar
action 145, bytes: 200
action 148, incident: power loss
action 148, at a later effect: yes
action 148, after so many: 4
action 150, request: look at commits
action 150, pause: Milliseconds(4)
