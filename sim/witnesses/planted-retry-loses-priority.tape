# plimsoll-sim tape 2
# mutant planted-retry-loses-priority
# P28 after step 41
# job Some("2-6-0") is ready, and a worker gets "FROM ranked8%230 partition=0\nMSG 6 0-3-0\nEND 1\n"
action 80, incident: jobs have priorities
action 80, rounds: 15
action 80.6, priority: 2
action 80.6, then: reject
