# plimsoll-sim tape 2
# P3 after step 19
# after a start Paused(Some(Jobs)) of orders#1 is 1, not {-1}
action 55, request: grow a topic
action 63, request: work on jobs
action 111, request: pause
action 111, queue: Some(Jobs)
action 555, incident: damage
action 555, log: 1
action 555, file: SettingsOfTopic
