# plimsoll-sim tape 2
# mutant planted-no-group-rewrite
# P5 after step 25
# after a start Committed(Ordered) of orders is 0, not {1}
plan, topic 0, retains: Unconsumed
action 35, request: publish
action 36, request: transact in Kafka
action 40, request: consume in order
action 103, incident: power loss
action 103, at a later effect: yes
action 104, request: consume in order
action 103, start 1, interrupted: Some(IoError)
action 103, start 1, at a rare effect: yes
