# plimsoll-sim tape 2
# mutant planted-kafka-batch-keeps-own-time
# P2 after step 9
# message 0 at offset 0 of orders has the time 0
plan, topic 0, record rule: Some(LogAppendTime)
action 45, request: produce in sequence
action 54, request: set a record rule
action 60, request: produce in sequence
action 64, request: poll
