# plimsoll-sim tape 2
# The cache of unpacked batches kept those of segments that compaction had replaced, so the memory grew for weeks.
plan, thresholds divided by: 64
action 174, request: transact in Kafka
action 175, request: work on jobs
action 176, request: share
action 176, queue: Jobs
action 182, request: transact in Kafka
action 191, request: share
end, then: weeks
