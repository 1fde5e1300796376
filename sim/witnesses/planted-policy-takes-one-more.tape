# plimsoll-sim tape 2
# mutant planted-policy-takes-one-more
# P12 after step 65
# offset 4 of orders is gone, but the queue jobs has not confirmed it
plan, segment bytes: 67108864
plan, odd settings: yes
plan, odd copy whole bytes: 600
plan, topic 0, packs: yes
action 2, request: publish
action 5, request: transact
action 5, key: 21
action 5, delay ms #2: 1500
action 6, request: work on jobs
action 16, request: transact
action 16, messages: 4
action 16, key: 21
action 16, key #2: foobar
action 16, delay ms #2: 1500
action 16, key #3: foobar
action 16, bytes #3: 30
action 16, delay ms #3: 1500
action 16, delay ms #4: 5
action 16, messages #2: 2
action 16, bytes #5: 200
action 16, key #6: abc
action 16, delay ms #6: 1500
action 16, at a time #4: yes
action 26, incident: kill
action 50, request: publish with an id
action 56, incident: io error
action 60, request: work on jobs
