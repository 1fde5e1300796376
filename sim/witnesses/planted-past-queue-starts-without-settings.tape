# plimsoll-sim tape 2
# mutant planted-past-queue-starts-without-settings
# P18 after step 34
# on the chosen directory alone: offset 0 of race:france#1 was REPLICATED, and is lost after a start
plan, directories: 2
plan, topics: 2
plan, topic 1, partitions: 2
plan, topic 1, visible when replicated: yes
action 103, incident: broken copy
action 104, request: publish
action 104, topic: 1
action 104, partition: 1
action 108, request: work on jobs
action 108, queue: ByKey
action 108, topic: 1
action 108, partition: 1
action 143, incident: stop
action 143, start 1, disk1: hangs
action 150, request: work on jobs
action 150, queue: ByKey
action 150, topic: 1
action 150, partition: 1
action 151, incident: io error
action 158, request: work on jobs
action 158, start 1, disk0: hangs
