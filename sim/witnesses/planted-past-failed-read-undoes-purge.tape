# plimsoll-sim tape 2
# mutant planted-past-failed-read-undoes-purge
# P12 after step 36
# orders began at offset 3, and begins at 0
plan, an object store: yes
action 48, incident: takeover
action 64, incident: a group runs ahead
action 73, request: purge
action 73, offset: end
action 85, incident: power loss
action 85, start 1, interrupted: Some(IoError)
action 85, start 1, at: Read
action 85, start 1, after so many: 19
action 85, start 1, the next read fails too: yes
