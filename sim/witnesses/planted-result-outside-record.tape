# plimsoll-sim tape 2
# mutant planted-result-outside-record
# P31 after step 43
# a job was confirmed with the result a4-4, and is told as "JOB offset=3 partition=0 queue=q state=done time=1800000000010 resultState=missing\nEND 1\n"
plan, commit log bytes: 1500
plan, pad forces: 512
plan, thresholds divided by: 64
action 25, incident: jobs have results
action 25.3, a crash in the confirmation: yes
action 25.3, steps: 2
