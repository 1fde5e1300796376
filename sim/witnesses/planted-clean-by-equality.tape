# plimsoll-sim tape 2
# mutant planted-clean-by-equality
# P5 after step 51
# a reply says that Committed(Members) = {3} of orders is DURABLE, and the primary lacks it
plan, topic 0, retains: Unconsumed
action 88, incident: backup
action 88.3, request: consume with an epoch
action 88.3, client: kafka-3
action 123, incident: io error
action 123, at: ForceDir
action 127, request: consume with an epoch
