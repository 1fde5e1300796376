# plimsoll-sim tape 2
# The checker did not expect a copy between storing a group and deleting it
plan, directories: 3
action 26, request: consume in order
action 42, incident: power loss
action 42, at a later effect: yes
action 42, at: ForceDir
action 42, after so many: 3
action 49, request: consume in order
action 49, step: delete
action 49, pause: PrimaryOnly
action 50, request: publish
action 42, start 1, interrupted: Some(Kill)
action 42, start 2, disk0: hangs
