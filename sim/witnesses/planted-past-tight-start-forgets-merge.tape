# plimsoll-sim tape 2
# mutant planted-past-tight-start-forgets-merge
# P5 after step 108
# a reply says that Committed(Assigned) = {17} of orders is DURABLE, and the primary lacks it
plan, io-error: yes
plan, ballast bytes: 8192
action 25, incident: an end on a full disk
action 46, incident: set the clock
action 46, by ms: -100
action 132, request: transact in Kafka
action 132, producer: restarts
action 132, timeout ms: 50
action 141, incident: an end on a full disk
action 141, step #2: offset
action 141, step #10: commit
action 143, request: consume in order
action 144, request: consume in order
action 147, request: consume with an epoch
action 149, request: consume with an epoch
action 150, request: consume in order
action 150, pause: Milliseconds(4)
action 151, request: consume in order
action 151, pause: Milliseconds(4)
action 152, request: consume in order
action 152, pause: Milliseconds(4)
action 153, request: consume in order
action 153, pause: Milliseconds(4)
action 154, request: consume in order
action 154, pause: Milliseconds(4)
action 155, request: consume in order
action 155, pause: Milliseconds(4)
action 156, request: consume in order
action 156, pause: Milliseconds(4)
action 157, request: consume in order
action 157, pause: Milliseconds(4)
action 158, request: consume in order
action 158, pause: Milliseconds(4)
action 159, request: consume in order
action 159, pause: Milliseconds(4)
action 160, request: consume in order
action 160, pause: Milliseconds(4)
action 161, request: read
action 161, pause: Milliseconds(4)
action 162, request: consume in order
action 163, request: consume in order
action 164, request: consume in order
action 165, request: consume in order
action 166, request: consume in order
action 167, request: consume in order
action 168, request: consume in order
action 169, request: consume in order
action 170, request: consume in order
action 190, incident: io error
action 190, at a tender spot: yes
action 190, spot: (ForceDir, /log)
action 190, after so many: 2
action 191, request: consume in order
action 192, request: consume in order
action 193, request: consume in order
action 194, request: consume in order
action 194, start 1, interrupted: Some(IoError)
action 194, start 1, at a rare effect: yes
action 194, start 1, at: Reserve
action 194, start 1, it: finds no space
