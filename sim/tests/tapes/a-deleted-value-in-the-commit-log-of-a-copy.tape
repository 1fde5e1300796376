# plimsoll-sim tape 2
# The value was fetched from there, because the copy's segments had removed its tombstone too
plan, directories: 3
plan, segment bytes: 2048
plan, space ahead: 512
plan, thresholds divided by: 1
plan, total capacity: 8000
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 1, partitions: 3
plan, topic 1, compacts: yes
plan, topic 1, compact max lag ms: 500
action 1, request: transact in Kafka
action 1, client: kafka-2
action 2, incident: a group runs ahead
action 7, request: produce in sequence
action 8, request: publish with an id
action 8, messages: 4
action 8, key #2: 21
action 8, key #3: abc
action 8, bytes #3: 200
action 8, key #4: 21
action 9, request: transact in Kafka
action 9, client: kafka-2
action 9, bytes: 30
action 10, request: transact in Kafka
action 10, client: kafka-3
action 17, request: produce in sequence
action 19, request: publish
action 19, messages: 4
action 19, key: abc
action 19, bytes: 200
action 19, key #2: abc
action 19, bytes #2: 200
action 19, key #3: abc
action 19, bytes #3: 30
action 20, request: publish
action 20, messages: 4
action 20, bytes #3: 30
action 25, request: publish
action 29, request: transact in Kafka
action 30, request: publish
action 30, client: kafka-2
action 30, key: abc
action 44, request: publish
action 44, client: kafka-1
action 44, messages: 4
action 44, key: 21
action 44, bytes: 30
action 44, key #2: 21
action 44, key #3: abc
action 44, bytes #3: 30
action 44, key #4: abc
action 46, request: transact in Kafka
action 46, client: kafka-2
action 47, request: publish
action 47, messages: 2
action 47, key: rare
action 47, bytes: 30
action 47, key #2: foobar
action 47, bytes #2: 30
action 48, incident: a producer goes on
action 51, incident: backup
action 51.7, request: produce in sequence
action 51.7, all partitions: yes
action 51.7, key #2: foobar
action 51.7, bytes #2: 200
action 51.7, key #3: abc
action 51.7, key #4: abc
action 51.7, bytes #4: 200
action 51.7, key #5: abc
action 70, request: publish
action 70, messages: 4
action 70, key #2: abc
action 70, bytes #2: 200
action 70, key #4: foobar
action 71, incident: a group runs ahead
action 72, request: produce in sequence
action 73, request: publish
action 73, key: foobar
action 73, bytes: 200
action 75, request: transact in Kafka
action 75, client: kafka-3
action 76, incident: damage after a deletion
action 76, a reader finds it: yes
