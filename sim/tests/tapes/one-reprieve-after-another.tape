# plimsoll-sim tape 2
# P22 after step 50
# topics-2 has no reply to [Log(0, Publish { batch: 18, keep: None, by_key: false }), Log(0, Publish { batch: 19, keep: None, by_key: false })] after 5200 ms
plan, segment bytes: 2048
plan, space ahead: 512
plan, topic 0, retains: DropOldest
action 3, request: transact in Kafka
action 3, client: kafka-2
action 12, incident: a group runs ahead
action 14, request: produce in sequence
action 16, request: transact in Kafka
action 17, request: publish
action 35, request: transact in Kafka
action 81, request: transact
action 81, key: abc
action 81, bytes: 30
action 81, bytes #2: 200
action 94, request: transact in Kafka
action 95, request: publish
action 95, key: 21
action 95, tombstone: yes
action 96, request: transact in Kafka
action 96, client: kafka-2
action 101, request: produce in sequence
action 101, codec: gzip
action 101, more messages: 5
action 101, key #2: abc
action 101, key #3: rare
action 101, bytes #6: 30
action 126, request: publish
action 127, request: transact in Kafka
action 128, request: transact
action 128, client: redis-1
action 128, key: abc
action 128, bytes: 30
action 128, key #2: 21
action 128, bytes #2: 30
action 147, request: transact in Kafka
action 147, client: kafka-2
action 148, request: produce in sequence
action 149, request: transact in Kafka
action 151, request: transact in Kafka
action 152, request: transact in Kafka
action 154, request: transact
action 154, client: redis-1
action 154, key: 21
action 154, key #2: abc
action 154, bytes #2: 200
action 160, request: transact
action 160, client: topics-2
action 160, bytes #2: 200
action 161, request: produce in sequence
action 161, messages: 2
action 161, bytes: 200
action 161, bytes #2: 200
action 184, request: transact in Kafka
action 242, incident: a group runs ahead
action 243, request: transact
action 243, client: line-2
action 243, messages #2: 4
action 243, bytes #4: 200
action 248, incident: a group runs ahead
