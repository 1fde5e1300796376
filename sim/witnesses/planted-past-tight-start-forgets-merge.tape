# plimsoll-sim tape 2
# mutant planted-past-tight-start-forgets-merge
# P5 after step 87
# a reply says that Committed(Assigned) = {17} of orders is DURABLE, and the primary lacks it
plan, ballast bytes: 8192
action 25, incident: an end on a full disk
action 46, incident: set the clock
action 46, by ms: -100
action 132, request: transact in Kafka
action 132, producer: gives up
action 132, timeout ms: 50
action 141, incident: an end on a full disk
action 141, step #2: offset
action 141, step #10: commit
action 143, request: consume in order
action 144, request: consume in order
action 147, request: consume with an epoch
action 149, request: consume with an epoch
action 151, incident: io error
action 151, at a tender spot: yes
action 151, spot: (ForceDir, /log)
action 151, after so many: 2
action 152, request: consume in order
action 153, request: consume in order
action 155, request: consume with an epoch
action 156, request: consume in order
action 156, start 1, interrupted: Some(IoError)
action 156, start 1, at a rare effect: yes
action 156, start 1, at: Reserve
action 156, start 1, it: finds no space
