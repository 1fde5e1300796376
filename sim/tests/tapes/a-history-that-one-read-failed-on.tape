# plimsoll-sim tape 2
# P5: one failed read of the history brought a deleted group back from a copy
plan, directories: 2
plan, ballast bytes: 8192
plan, topics: 2
action 14, incident: a group runs ahead
action 16, request: produce in sequence
action 17, request: transact in Kafka
action 134, request: transact in Kafka
action 137, request: produce in sequence
action 137, all partitions: yes
action 137, messages: 2
action 137, bytes #3: 200
action 152, incident: an end on a full disk
action 154, request: publish
action 154, topic: 1
action 154, bytes: 200
action 157, incident: kill
action 157, at a later effect: yes
action 157, after so many: 5
action 159, request: consume in order
action 159, step: delete
action 159, pause: Effects(1)
action 162, request: produce in sequence
action 162, topic: 1
action 162, pause: PrimaryOnly
action 157, start 1, interrupted: Some(IoError)
action 157, start 1, at: Read
action 157, start 1, after so many: 4
