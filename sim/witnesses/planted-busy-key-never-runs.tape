# plimsoll-sim tape 2
# mutant planted-busy-key-never-runs
# P30 after step 16
# job a4 is due, and a worker gets none
action 20, incident: jobs are debounced
