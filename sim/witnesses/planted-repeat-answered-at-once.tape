# plimsoll-sim tape 2
# mutant planted-repeat-answered-at-once
# P3 after step 7
# a reply says that offset 0 of orders is DURABLE, and the primary lacks it
action 1, request: publish with an id
action 1, unforced: Some(Accepted)
action 1, pause: Effects(0)
action 2, request: publish
action 2, unforced: Some(Accepted)
action 2, pause: Effects(0)
action 3, request: publish with an id
action 3, repeats: Some(0)
