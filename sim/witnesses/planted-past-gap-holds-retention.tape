# plimsoll-sim tape 2
# mutant planted-past-gap-holds-retention
# P22 after step 72
# after 60 s orders retains Unconsumed, and still has the segments [0, 7]
plan, topic 0, retains: Unconsumed
plan, topic 0, compacts: yes
action 8, request: work
action 12, request: publish
action 12, messages: 4
action 12, key #4: foobar
action 13, request: transact
action 13, messages: 2
action 13, key #3: foobar
action 13, bytes #3: 200
action 15, request: work
action 15, client: redis-2
action 16, request: publish
action 16, client: kafka-1
action 16, messages: 4
action 16, key #2: abc
action 16, key #3: abc
action 16, bytes #3: 30
action 16, key #4: 21
action 16, pause: Milliseconds(4)
