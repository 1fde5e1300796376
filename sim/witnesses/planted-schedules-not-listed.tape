# plimsoll-sim tape 2
# mutant planted-schedules-not-listed
# P1 after step 7
# disk0 has schedules, and does not list "schedules"
plan, topic 0, a schedule runs: yes
action 5, incident: a schedule is changed
