# plimsoll-sim tape 2
# mutant planted-merge-removes-newest-first
# P12 after step 20
# segment 4 of orders is merged, and none of [0, 3, 7] durably has its offsets
plan, topic 0, compacts: yes
plan, topic 0, roll ms: 30
action 1, request: publish
action 2, request: publish
action 7, request: publish
action 7, pause: Milliseconds(1200)
action 9, request: publish
action 9, pause: Milliseconds(1200)
