# plimsoll-sim tape 2
# mutant drop-write-of-tail
# P8 after step 46
# nothing is damaged, and a start fails: Halted("topic __kafka_commits: missing-segment")
plan, ballast bytes: 8192
plan, thresholds divided by: 64
plan, topic 0, retains: Unconsumed
action 27, request: consume with an epoch
action 36, request: transact in Kafka
