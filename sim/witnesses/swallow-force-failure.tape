# plimsoll-sim tape 2
# mutant swallow-force-failure
# P3 after step 13
# Create is answered, and orders has 1 logs
plan, topic 0, partitions: 3
beginning, start 1, interrupted: Some(Kill)
beginning, start 1, at a tender spot: yes
beginning, start 1, spot: (Force, .log)
beginning, start 1, after so many: 2
action 8, incident: io error
action 8, at: Force
