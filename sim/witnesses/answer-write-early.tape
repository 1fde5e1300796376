# plimsoll-sim tape 2
# mutant answer-write-early
# P24 after step 15
# a reply says that the marker of transaction 1 of orders is DURABLE, and the primary lacks it
plan, ballast bytes: 8192
action 17, incident: a read during a commit
action 61, incident: an end on a full disk
action 61, it commits: yes
