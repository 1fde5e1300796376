# plimsoll-sim tape 2
# P23: after a clean stop a copy served first, and the checker did not let it keep the members
plan, directories: 2
plan, topics: 2
action 83, request: share
action 84, request: consume with an epoch
action 86, incident: stop
action 86, start 1, the power fails first: yes
action 86, start 1, disk1, dirty sectors of topics/race%3Afrance/queues/shared/watermark: each by itself
action 86, start 1, disk1, sector 0 of topics/race%3Afrance/queues/shared/watermark: old
action 86, start 1, disk0: hangs
action 86, start 1, interrupted: Some(PowerLoss)
action 86, start 1, at a tender spot: yes
