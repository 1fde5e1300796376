# plimsoll-sim tape 2
# mutant drop-rename-of-producers
# P16 after step 22
# batch 0 is at offset 0 and at offset 15
plan, topic 0, retains: DropOldest
action 65, request: publish with an id
action 65, text: yes
action 66, request: publish
action 66, client: redis-2
action 66, key: abc
action 66, bytes: 30
action 67, request: publish
action 67, bytes: 30
action 70, request: produce in sequence
action 74, request: publish
action 74, client: redis-1
action 74, key: foobar
action 74, bytes: 30
action 79, request: produce in sequence
action 79, key: 21
action 80, request: produce in sequence
action 80, key: abc
action 80, bytes: 30
action 84, request: publish
action 84, key: abc
action 84, bytes: 200
action 86, request: publish
action 86, messages: 4
action 86, key: abc
action 86, bytes: 30
action 86, key #2: 21
action 86, bytes #2: 30
action 86, key #3: 21
action 86, bytes #3: 30
action 86, bytes #4: 200
action 87, request: publish
action 87, messages: 4
action 87, key: 21
action 87, bytes: 200
action 87, key #2: 21
action 87, bytes #2: 30
action 87, key #3: abc
action 87, bytes #3: 30
action 87, key #4: 21
action 87, bytes #4: 30
action 90, incident: kill
action 91, request: publish with an id
action 91, repeats: Some(0)
