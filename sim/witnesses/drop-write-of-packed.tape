# plimsoll-sim tape 2
# mutant drop-write-of-packed
# P5 after step 65
# a reply says that Committed(Members) = {7} of orders is DURABLE, and the primary lacks it
plan, topic 0, retains: Unconsumed
action 23, request: produce in sequence
action 24, request: consume with an epoch
action 26, incident: power loss
action 30, request: work
action 31, request: produce in sequence
action 31, messages: 4
action 31, delay ms #3: 100
