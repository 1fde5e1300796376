# plimsoll-sim tape 2
# mutant planted-run-without-its-note
# P27 after step 17
# the last run is Some(" last=1800000002000 job=0:1 "), and its schedule is stored as "topic=288770967741105 after=1800000001000 cron=*%20*%20*%20*%20*%20* zone=UTC overlap=allow priority=0 paused=no last=1800000001000 job=0:0 skipped=0 "
action 7, incident: a schedule is changed
action 9, incident: power loss
action 9, at a later effect: yes
action 9, at: Read
action 17, incident: a schedule is changed
action 17, action: wait
