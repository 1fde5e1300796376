# plimsoll-sim tape 2
# mutant planted-read-past-line
# P4 after step 10
# a reply says that offset 0 of orders is DURABLE, and the primary lacks it
action 14, incident: a producer goes on
action 17, request: publish
action 17, unforced: Some(Accepted)
action 17, order of effects: 3
action 17, pause: Effects(0)
action 20, incident: a producer goes on
action 20, client: 1
action 21, request: consume in order
