# plimsoll-sim tape 2
# P20: a start had room to heal only the watermark, and then wrote to the file that it had replaced.
plan, directories: 3
plan, segment bytes: 2048
plan, journal bytes: 4096
plan, ballast bytes: 8192
plan, thresholds divided by: 1
plan, topic 0, retains: Unconsumed
action 100, incident: an end on a full disk
action 100, step: commit
action 100, step #2: offset
action 100, codec: zstd
action 100, more messages: 5
action 100, delay ms: 100
action 100, key #3: abc
action 100, bytes #4: 30
action 100, key #5: 21
action 100, bytes #5: 200
action 100, key #6: 21
action 103, request: produce in sequence
action 110, request: transact in Kafka
action 116, request: produce in sequence
action 116, codec: gzip
action 116, more messages: 5
action 116, key: abc
action 116, key #5: abc
action 116, bytes #5: 30
action 116, key #6: foobar
action 157, incident: damage
action 161, request: publish
action 161, client: redis-1
action 161, key: abc
action 163, request: produce in sequence
action 165, request: produce in sequence
action 165, messages: 2
action 165, codec: lz4
action 165, more messages: 5
action 165, delay ms: 1500
action 165, key #3: abc
action 165, key #4: abc
action 165, bytes #4: 30
action 165, key #6: 21
action 165, key #7: foobar
action 165, bytes #7: 200
action 168, incident: a group runs ahead
action 168, a member joins first: yes
action 182, incident: false torn tail
action 182, on a full disk: yes
action 182, sectors left: 10
calm, a copy stays broken: yes
calm, last steps #3: 4
