# plimsoll-sim tape 2
# mutant planted-hole-below-start
# P8 after step 174
# nothing is damaged, and a start fails: Halted("topic orders: missing-segment")
plan, copy whole bytes: 0
plan, topic 0, packs: yes
action 4, request: publish
action 5, request: share
action 8, request: publish
action 8, client: kafka-1
action 8, codec: zstd
action 8, more messages: 2
action 10, request: publish
action 12, request: publish
action 12, client: kafka-2
action 12, codec: snappy
action 12, more messages: 1
action 13, request: publish
action 13, client: kafka-1
action 13, codec: gzip
action 13, more messages: 5
action 14, request: publish
action 14, bytes: 200
action 16, request: publish
action 16, client: kafka-1
action 16, codec: gzip
action 16, more messages: 1
action 16, bytes #2: 30
action 18, request: publish
action 18, client: kafka-1
action 18, messages: 2
action 18, codec: lz4
action 18, bytes #2: 30
action 21, request: publish
action 22, request: publish
action 22, client: kafka-3
action 22, messages: 2
action 22, codec: snappy
action 22, more messages: 5
action 22, bytes: 200
action 22, bytes #3: 30
action 22, key #4: 21
action 22, tombstone: yes
action 22, key #5: abc
action 22, bytes #4: 30
action 22, key #6: 21
action 22, tombstone #3: yes
action 25, request: publish
action 25, client: kafka-3
action 25, codec: snappy
action 25, more messages: 5
action 36, incident: a job stays behind
action 36, interrupted: Some(PowerLoss)
action 37, incident: io error
action 37, at a tender spot: yes
action 37, spot: (ForceDir, /log)
action 38, incident: a share group is reset
action 38, queue: Stream
action 38, offset: middle
action 41, incident: a job stays behind
action 41, interrupted: Some(PowerLoss)
action 41, disk0, removal of topics/orders/log/00000000000000000013.log: lost
