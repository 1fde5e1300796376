# plimsoll-sim tape 2
# mutant planted-repeated-hour-runs-twice
# P27 after step 106
# a time of a schedule does not come once a year: SCHEDULE topic=watched name=yearly cron=15,45%202%20*%2010%200L zone=Europe/Berlin overlap=allow priority=0 paused=no skipped=0 next=1824941700000,1824943500000,1824945300000 nextLocal=2027-10-31T02:15:00+02:00,2027-10-31T02:45:00+02:00,2027-10-31T02:15:00+01:00 changed=yes value= END 1 
end, then: a review
