# plimsoll-sim tape 2
# mutant planted-other-value-is-duplicate
# P2 after step 6
# offset 0 of orders had message 0, and has 1
action 69, request: publish with an id
action 69, text: yes
action 75, request: publish with an id
action 75, reuses an id: yes
