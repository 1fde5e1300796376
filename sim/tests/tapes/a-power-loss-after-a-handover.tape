# plimsoll-sim tape 2
# P23: the first directory served again, and lost power before it had stored the members as its own
plan, directories: 2
action 47, incident: power loss
action 47, start 1, interrupted: Some(PowerLoss)
action 47, start 2, disk0: fails
action 54, incident: damage
action 54, actions meanwhile: 5
action 54.4, request: consume with an epoch
action 55, incident: power loss
