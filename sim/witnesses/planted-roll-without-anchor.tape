# plimsoll-sim tape 2
# mutant planted-roll-without-anchor
# P8 after step 36
# nothing is damaged, and a start fails: Halted("topic __kafka_commits: short-payload")
plan, kafka-groups: yes
beginning, a member stays: yes
calm, the member is replaced: yes
calm, disk0, dirty sectors of topics/__kafka_commits/watermark #2: each by itself
calm, disk0, sector 0 of topics/__kafka_commits/watermark: stale
calm, disk0, length of topics/__kafka_commits/log/00000000000000000005.log #2: 79 back from the newest
