# plimsoll-sim tape 2
# mutant planted-ballast-removed-while-growing
# P11 after step 12
# without a failure: Halted("making the ballast larger: no such file or directory: ballast")
plan, space ahead: 512
plan, ballast bytes: 8192
action 1, request: publish with an id
action 1, pause: OneIsLate
action 1, effects before it: 8
action 2, incident: full disk
action 3, request: publish
action 3, messages: 4
action 3, bytes: 200
action 3, bytes #2: 200
action 3, bytes #3: 200
