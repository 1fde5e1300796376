# plimsoll-sim tape 2
# P11: a roll failed just before the ballast was removed and ended after that, so commits were refused
plan, file system: posix-torn
plan, space ahead: 512
plan, ballast bytes: 8192
plan, topic 0, roll ms: 30
action 359, request: consume a partition
action 360, incident: an end on a full disk
action 360, the power fails: yes
action 419, request: transact in Kafka
action 436, request: publish
action 437, request: transact in Kafka
action 437, step: offset
action 444, request: publish
action 444, pause: Effects(2)
action 445, incident: full disk
action 445, sectors left: 2
action 446, request: consume as a member
action 446, pause: Effects(2)
action 447, request: transact in Kafka
action 447, order of effects: 1
