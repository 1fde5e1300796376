# plimsoll-sim tape 2
# P2 after step 18
# offset 0 of orders had message 0, and has 1
plan, an object store: yes
plan, the default levels: yes
action 50, incident: broken copy
action 66, request: grow a topic
action 74, incident: a queue is limited
