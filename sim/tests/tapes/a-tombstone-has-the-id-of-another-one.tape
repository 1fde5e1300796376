# plimsoll-sim tape 2
# P2 after step 9
# offset 0 of orders had message 0, and has 1
action 89, incident: backup
action 89.6, request: publish with an id
action 89.6, key: 21
action 89.6, tombstone: yes
action 89.6, text: yes
action 105, request: publish with an id
action 105, reuses an id: yes
action 105, key: 21
action 105, tombstone: yes
