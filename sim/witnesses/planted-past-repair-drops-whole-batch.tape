# plimsoll-sim tape 2
# mutant planted-past-repair-drops-whole-batch
# P12 after step 39
# offset 12 of orders is gone, but no policy removes it
plan, directories: 4
plan, space ahead: 512
plan, thresholds divided by: 1
plan, total capacity: 3000
plan, topic 0, retains: Reject
plan, topic 0, compacts: yes
plan, topic 0, compact max lag ms: 500
action 1, request: transact
action 1, key: rare
action 1, key #2: foobar
action 1, bytes #2: 30
action 2, request: publish
action 2, messages: 2
action 2, key: abc
action 2, bytes: 30
action 2, key #2: 21
action 5, request: publish
action 5, key: rare
action 5, bytes: 200
action 12, request: transact
action 12, messages: 2
action 12, key: abc
action 12, key #2: 21
action 12, bytes #3: 200
action 13, request: publish
action 13, messages: 2
action 13, bytes: 30
action 13, key #2: 21
action 14, request: publish
action 14, key: abc
action 14, bytes: 30
action 24, incident: damage after a deletion
action 24, codec: lz4
