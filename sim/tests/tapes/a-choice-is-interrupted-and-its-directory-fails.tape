# plimsoll-sim tape 2
# The next start is a takeover, and the checker expected the members to survive
plan, directories: 5
action 118, incident: power loss
action 118, start 1, disk0: hangs
action 157, incident: members go on
action 163, incident: damage
action 163, the copies are stale: yes
action 173, request: publish
action 174, incident: stop
action 174, start 1, interrupted: Some(PowerLoss)
action 174, start 1, at a rare effect: yes
action 174, start 1, at: Close
action 174, start 1, after so many: 19
action 174, start 2, disk0: fails
