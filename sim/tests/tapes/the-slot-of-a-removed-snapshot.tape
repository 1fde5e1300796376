# plimsoll-sim tape 2
# P8: a torn watermark showed the slot of a removed snapshot, whose line was above the log's own files
plan, topic 0, partitions: 2
action 15, incident: a producer goes on
action 15, steps: 12
action 15, partition #6: 1
action 15, step #10: commit
action 17, incident: backup
action 25, request: consume in order
action 26, incident: power loss
action 26, disk0, length of topics/orders%231/log/00000000000000000000.log: 1 back from the newest
action 26, disk0, dirty sectors of topics/orders%231/watermark: each by itself
action 26, disk0, sector 0 of topics/orders%231/watermark: stale (2)
