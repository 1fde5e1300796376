# plimsoll-sim tape 2
# P22: a revocation was not stored on a full disk, and after a restart nobody read the partition
action 3, request: consume with an epoch
action 3, client: kafka-3
action 4, incident: full disk
action 6, incident: members go on
action 6, turn 1, assignor: Some(range)
action 6, turn 5, step: consume
action 46, incident: stop
