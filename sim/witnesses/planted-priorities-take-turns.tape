# plimsoll-sim tape 2
# mutant planted-priorities-take-turns
# P28 after step 11
# job Some("2-0-0") is ready, and a worker gets "FROM ranked8%230 partition=0\nMSG 0 0-0-1\nEND 1\n"
action 80, incident: jobs have priorities
action 80.0, priority: 2
