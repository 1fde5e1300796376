# plimsoll-sim tape 2
plan, a wild clock: yes
action 18, request: publish
action 20, request: work on jobs
action 20, queue: ByKey
action 66, request: work on jobs
action 66, queue: ByKey
action 68, request: work on jobs
action 68, queue: ByKey
action 68, step: reject
action 86, request: delete a topic
action 194, request: work on jobs
action 194, queue: ByKey
action 195, incident: set the clock
action 195, by ms: 100
action 195, by a month: yes
action 208, incident: damage
action 208, file: SettingsOfTopic
action 239, incident: damage
action 239, file: SettingsOfQueue
