# plimsoll-sim tape 2
# mutant planted-past-damage-loses-order
# P15 after step 111
# the queue by key of orders#1 delivers offset 3 before offset 0 of its key is durably done
action 1, request: produce in sequence
action 2, request: produce in sequence
action 5, request: work on jobs
action 7, request: produce in sequence
action 8, request: work on jobs
action 102, incident: stop
action 103, request: work on jobs
action 106, request: work on jobs
action 106, step: fail
action 123, request: grow a topic
action 129, request: work on jobs
action 129, lease ms: 20
action 131, request: publish
action 131, partition: 1
action 131, key: abc
action 133, request: publish
action 133, partition: 1
action 133, key: abc
action 137, request: consume as a member
action 138, request: consume as a member
action 139, request: work on jobs
action 139, client: topics-1
action 139, pause: Milliseconds(60)
action 146, incident: io error
action 146, at: Read
action 146, after so many: 5
action 150, request: publish
action 150, client: kafka-1
action 150, partition: 1
action 150, messages: 4
action 150, codec: lz4
action 150, more messages: 5
action 150, key #2: abc
action 152, request: work on jobs
action 152, client: topics-1
action 152, queue: ByKey
action 146, the next read fails too: yes
action 146, again, the next read fails too: yes
