# plimsoll-sim tape 2
# The queue stayed in one partition, so the jobs of the other never ran
plan, ballast bytes: 8192
plan, topic 0, partitions: 2
action 2, request: share
action 2, configures first: yes
action 5, incident: full disk
action 6, request: share
action 14, request: share
