# plimsoll-sim tape 2
# mutant planted-schedule-answered-early
# P27 after step 18
# a change toSome(" paused=no ")was answered, and a start finds ""
action 7, request: work on jobs
action 7, order of effects: 4
action 8, incident: a schedule is changed
action 8, pause: Effects(5)
action 9, incident: power loss
