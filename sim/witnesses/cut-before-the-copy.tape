# plimsoll-sim tape 2
# mutant cut-before-the-copy
# P10 after step 17
# the broker does not halt after a failed cut of topics/orders/log/00000000000000000000.log
plan, topic 0, compacts: yes
action 59, request: publish
action 163, request: publish
action 163, messages: 2
action 163, key #2: foobar
action 163, tombstone: yes
action 165, incident: damage
action 170, incident: io error
action 170, at a rare effect: yes
action 170, at: Truncate
action 177, request: consume a partition
action 177, order of effects: 2
action 177, pause: Milliseconds(60)
