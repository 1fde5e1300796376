# plimsoll-sim tape 2
# P4: a start on a full disk removed the history, and the leader epoch went back
plan, ballast bytes: 8192
action 263, request: transact in Kafka
action 264, incident: damage
action 264, file: KafkaCommits
action 392, incident: power loss
action 392, at a later effect: yes
action 392, at: Read
action 401, incident: full disk
action 405, request: follow the leader
action 405, order of effects: 4
action 392, start 1, the disk is still full: yes
action 406, request: follow the leader
action 430, incident: stop
action 445, request: follow the leader
