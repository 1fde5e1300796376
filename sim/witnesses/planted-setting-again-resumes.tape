# plimsoll-sim tape 2
# mutant planted-setting-again-resumes
# P27 after step 15
# after a state of paused=Some(true), set is answered SCHEDULE topic=timed name=beat cron=*%20*%20*%20*%20*%20* zone=UTC overlap=allow priority=0 paused=no skipped=0 next=1800000001000,1800000002000,1800000003000 nextLocal=2027-01-15T08:00:01+00:00,2027-01-15T08:00:02+00:00,2027-01-15T08:00:03+00:00 changed=yes value=a END 1 
action 16, incident: a schedule is changed
action 16, body: b
action 69, incident: a schedule is changed
action 69, action: pause
action 111, incident: a schedule is changed
