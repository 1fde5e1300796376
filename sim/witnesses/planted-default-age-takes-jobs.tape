# plimsoll-sim tape 2
# mutant planted-default-age-takes-jobs
# P12 after step 17
# offset 0 of orders is gone, but the queue shared has not confirmed it
plan, topic 0, retains: ByAge
plan, topic 0, inherits its age: yes
action 73, request: share
action 75, request: publish
action 81, incident: set the clock
action 85, incident: damage
