# plimsoll-sim tape 2
# A start fetched it, so the deletion was undone
plan, directories: 3
action 10, incident: broken copy
action 10, how: hangs for changes
action 40, request: delete a topic
action 45, incident: power loss
action 45, start 1, disk0: hangs
action 45, start 1, at one of the rarest effects: Some(IoError)
action 76, request: delete a topic
