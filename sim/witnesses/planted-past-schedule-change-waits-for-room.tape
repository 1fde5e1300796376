# plimsoll-sim tape 2
# mutant planted-past-schedule-change-waits-for-room
# P22 after step 97
# waited in vain until SCHEDULE @timed beat pause is answered; the process: None
plan, an object store: yes
plan, segment bytes: 67108864
plan, journal bytes: 4096
action 5, incident: a schedule is changed
action 17, incident: a pair
action 17, rounds: 2
action 17, round 2, then, what happens: the primary freezes
action 57, incident: full disk
action 74, incident: a schedule is changed
action 74, action: pause
