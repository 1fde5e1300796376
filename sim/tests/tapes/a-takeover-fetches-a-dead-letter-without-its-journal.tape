# plimsoll-sim tape 2
# The journal of the copy that was ahead had begun anew, and was not fetched. The job got a second dead letter
plan, directories: 3
plan, thresholds divided by: 64
action 318, incident: power loss
action 318, start 1, disk0: is lost
action 342, request: work on jobs
action 342, queue: ByKey
action 351, incident: takeover behind a reader
action 355, request: work on jobs
action 355, queue: ByKey
action 451, incident: false torn tail
action 452, request: work on jobs
action 452, queue: ByKey
action 462, incident: broken copy
action 462, how: hangs
action 472, request: publish
action 472, replicated: yes
action 504, incident: disconnect
action 507, incident: a group runs ahead
action 512, incident: power loss
action 512, start 1, disk0: is lost
action 516, request: work on jobs
action 516, queue: ByKey
