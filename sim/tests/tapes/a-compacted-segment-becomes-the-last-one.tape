# plimsoll-sim tape 2
# The start forgot its publishes, and a repeat was stored again
plan, directories: 3
plan, topic 0, compacts: yes
plan, topic 0, compact max lag ms: 500
action 7, incident: damage
action 7, actions meanwhile: 20
action 7.6, request: publish with an id
action 7.6, messages: 2
action 7.6, key: abc
action 7.6, key #2: 21
action 7.6, tombstone #2: yes
action 7, hits: 4
action 7, hit 2, file: topics/orders/log/00000000000000000002.log
action 7, hit 3, in a copy: yes
action 7, hit 3, file: topics/orders/log/00000000000000000002.log
action 7, hit 4, in a copy: yes
action 7, hit 4, copy: 1
action 7, hit 4, file: topics/orders/log/00000000000000000002.log
action 57, request: publish with an id
action 57, repeats: Some(0)
