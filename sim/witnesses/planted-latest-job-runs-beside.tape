# plimsoll-sim tape 2
# mutant planted-latest-job-runs-beside
# P30 after step 19
# job a3 is delivered, and is not the latest of its key
action 14, incident: jobs are debounced
action 14.2, then: fail
