# plimsoll-sim tape 2
# mutant planted-late-runs-are-dropped
# P27 after step 20
# a broker served, and left out the runs from 1800000002000 to 1800000004000
action 3, incident: a schedule is changed
action 7, incident: a schedule is changed
action 7, action: wait
action 11, incident: full disk
action 11, sectors left: 10
action 12, request: work on jobs
action 14, incident: a schedule is changed
action 14, action: wait
action 17, incident: a schedule is changed
action 17, action: wait
