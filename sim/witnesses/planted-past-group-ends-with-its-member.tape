# plimsoll-sim tape 2
# mutant planted-past-group-ends-with-its-member
# P12 after step 14
# offset 0 of orders is gone, but the group members has not read it
plan, topic 0, retains: Unconsumed
action 1, request: consume as a member
action 2, request: consume as a member
action 3, request: consume as a member
action 3, pause: Milliseconds(1200)
action 4, incident: a group runs ahead
