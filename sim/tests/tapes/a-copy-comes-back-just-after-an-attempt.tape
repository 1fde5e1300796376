# plimsoll-sim tape 2
# P22 after step 529
# waited in vain until all copies are complete; the process: None
plan, directories: 3
plan, idle anchor ms: 5000
plan, topics: 2
plan, topic 0, retains: ByAge
action 65, request: share
action 76, incident: a group runs ahead
action 95, incident: io error
action 95, at: Read
action 96, request: work on jobs
action 99, request: work on jobs
action 103, incident: io error
action 109, request: consume with an epoch
action 103, it: finds no space
action 138, request: pause
action 154, request: share
calm, a copy stays broken: yes
calm, a share consumer works: yes
calm, a share consumer works #3: yes
