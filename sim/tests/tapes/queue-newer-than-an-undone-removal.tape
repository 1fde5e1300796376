# plimsoll-sim tape 2
# A copy has a new queue, and still a message that retention had removed before it
plan, directories: 3
plan, topic 0, partitions: 2
plan, topic 0, retains: ByBytes
plan, topic 0, roll ms: 30
action 2, incident: takeover behind a reader
action 6, incident: backup
action 7, incident: backup
action 7.1, request: work on jobs
action 7.1, client: topics-2
action 7.2, request: work on jobs
action 7.2, queue: ByKey
action 7.3, request: share jobs
action 7.5, request: transact in Kafka
action 7.7, request: produce in sequence
action 7.8, request: publish
action 7.8, client: kafka-1
action 7.8, bytes: 200
action 7.8, delay ms: 1500
action 11, request: publish
action 11, messages: 4
action 11, bytes: 30
action 11, key #3: 21
action 11, bytes #3: 200
action 11, delay ms #3: 1500
action 12, incident: broken copy
action 12, how: hangs for forces
action 13, request: share
action 13, pause: Milliseconds(4)
action 18, request: work
action 22, incident: kill
action 22, start 1, disk1: is lost
