# plimsoll-sim tape 2
# The checker did not know that a former primary is a copy again after an interrupted takeover; its files are kept aside
plan, directories: 3
action 113, request: publish
action 113, pause: PrimaryOnly
action 122, incident: power loss
action 122, start 1, disk0: hangs
action 180, incident: power loss
action 180, start 1, interrupted: Some(PowerLoss)
action 180, start 1, after so many: 5
action 180, start 2, disk1: fails
action 180, start 2, interrupted: Some(PowerLoss)
action 180, start 2, at a tender spot: yes
action 180, start 3, disk0: fails
