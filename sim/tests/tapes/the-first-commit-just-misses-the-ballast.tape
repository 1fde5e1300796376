# plimsoll-sim tape 2
# P11: the topic of the commits found no room just before the ballast was removed, and the commit was refused
plan, pad forces: 512
plan, ballast bytes: 8192
action 8, request: consume a partition
action 11, request: consume a partition
action 12, request: publish
action 14, request: consume a partition
action 14, commits: yes
action 14, pause: Effects(5)
action 18, request: publish
action 18, pause: Effects(2)
action 19, incident: full disk
action 20, request: consume a partition
