# plimsoll-sim tape 2
# mutant planted-deleted-topic-kept
# P8 after step 29
# nothing is damaged, and a start fails: Halted("topic orders: missing-segment")
plan, lost-disk: yes
plan, an object store: yes
plan, a clock from before 2026: yes
plan, topics: 2
plan, topic 1, compact max lag ms: 500
plan, topic 1, visible when replicated: yes
action 85, request: publish
action 85, client: kafka-1
action 85, key: 21
action 85, bytes: 200
action 85, replicated: yes
action 87, request: publish
action 87, client: kafka-3
action 87, messages: 4
action 87, key: rare
action 87, tombstone: yes
action 87, key #2: abc
action 87, bytes #2: 30
action 87, key #4: abc
action 87, tombstone #3: yes
action 87, replicated: yes
action 90, request: publish
action 90, client: kafka-1
action 90, key: abc
action 90, bytes: 30
action 90, replicated: yes
action 91, request: publish
action 91, client: line-2
action 91, messages: 2
action 91, key: 21
action 91, key #2: 21
action 91, bytes #2: 30
action 102, request: publish
action 102, client: kafka-2
action 102, key: 21
action 102, bytes: 200
action 137, request: publish
action 137, client: kafka-2
action 137, key: foobar
action 137, bytes: 30
action 137, replicated: yes
action 138, request: delete a topic
action 141, incident: copy ahead
action 163, request: publish
action 163, client: kafka-1
action 163, topic: 1
action 163, key: abc
action 163, bytes: 30
action 164, incident: takeover
