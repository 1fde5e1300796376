# plimsoll-sim tape 2
# P23: after a clean stop the first directory served again, and the members had to join again
plan, directories: 3
action 19, incident: kill
action 19, start 1, interrupted: Some(PowerLoss)
action 19, start 1, after so many: 35
action 20, request: follow the leader
action 19, start 1, start 1, interrupted: Some(IoError)
action 30, incident: damage
action 30, actions meanwhile: 20
action 30.2, request: consume with an epoch
