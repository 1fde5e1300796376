# plimsoll-sim tape 2
# mutant planted-past-group-deleted-without-record
# P8 after step 40
# nothing is damaged, and a start fails: Halted("topic orders: missing-group")
plan, directories: 5
action 3, incident: a group runs ahead
action 34, request: produce in sequence
action 156, incident: power loss
action 157, request: publish
action 158, request: produce in sequence
action 163, request: consume as a member
action 163, pause: Milliseconds(1200)
action 181, request: consume in order
action 181, step: delete
action 181, pause: Effects(2)
action 183, incident: full disk
action 190, request: follow the leader
action 198, incident: power loss
