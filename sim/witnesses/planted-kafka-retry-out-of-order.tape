# plimsoll-sim tape 2
# mutant planted-kafka-retry-out-of-order
# P16 after step 11
# batch 1 is out of order, but the one before it is to be tried again
action 14, request: produce in sequence
action 59, incident: full disk
action 62, request: work on jobs
action 63, request: produce in sequence
action 64, request: produce in sequence
