# plimsoll-sim tape 2
# XCLAIM left out an entry, because the read of the compacted ones before it had stopped without a message.
plan, recent bytes: 0
plan, fetch bytes: 300
plan, thresholds divided by: 1
plan, topic 0, packs: yes
plan, topic 0, compacts: yes
plan, topic 0, queues have limits: yes
plan, topic 0, limited queues are fair: yes
plan, topic 0, other threads compute: yes
action 4, request: publish
action 5, request: publish
action 7, incident: a queue is limited
action 13, request: read
action 14, request: publish
action 14, messages: 2
action 14, key: abc
action 15, request: publish
action 15, client: redis-1
action 17, request: publish
action 17, client: redis-1
action 17, key: abc
action 18, request: publish
action 18, key: foobar
action 18, tombstone: yes
action 23, request: publish
action 24, request: publish
action 24, key: abc
action 38, request: publish
action 46, request: publish
action 46, key: abc
action 48, request: publish
action 49, request: publish
action 67, request: publish
action 67, key: 21
action 68, request: publish
action 68, key: abc
action 68, bytes: 200
action 69, request: publish
action 71, request: publish with an id
action 71, delay ms: 5
action 72, request: publish
action 72, key: abc
action 73, request: publish
action 73, key: abc
action 73, bytes: 200
action 74, request: publish
action 74, client: redis-1
action 74, key: abc
action 74, bytes: 200
action 77, request: publish
action 77, key: 21
action 77, bytes: 200
action 95, request: publish
action 115, request: publish
action 115, key: abc
action 115, tombstone: yes
action 117, request: publish with an id
action 117, messages: 2
action 117, key: 21
action 117, key #2: 21
action 266, incident: a job stays behind
action 280, request: publish with an id
action 280, key: foobar
action 285, incident: a queue is limited
action 285, queue: Stream
calm, claims by id: yes
