# plimsoll-sim tape 2
# mutant planted-roll-without-anchor
# P8 after step 33
# nothing is damaged, and a start fails: Halted("topic __kafka_commits: short-payload")
plan, space ahead: 512
plan, topic 0, partitions: 3
action 1, incident: a producer goes on
action 1, steps: 4
action 1, partition #2: 1
action 1, step #3: commit
action 2, request: transact in Kafka
action 11, incident: power loss
action 11, disk0, dirty sectors of topics/__kafka_commits/watermark: each by itself
action 11, disk0, sector 0 of topics/__kafka_commits/watermark: unforced version 0
action 17, incident: power loss
action 17, disk0, length of topics/__kafka_commits/log/00000000000000000002.log #2: 210 back from the newest
