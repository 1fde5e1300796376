# plimsoll-sim tape 2
# The start took its own marks for those of an earlier one, and ended the memberships
plan, directories: 3
action 99, incident: io error
action 104, request: work
action 104, start 1, disk0: is lost
action 119, request: consume with an epoch
action 174, incident: stop
action 174, start 1, interrupted: Some(IoError)
action 174, start 1, after so many: 6
