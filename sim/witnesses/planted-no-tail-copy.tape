# plimsoll-sim tape 2
# mutant planted-no-tail-copy
# P8 after step 20
# nothing is damaged, and a start fails: Halted("topic orders: below-watermark")
plan, space ahead: 512
plan, total capacity: 8000
plan, odd settings: yes
plan, batch messages: 1
action 19, request: transact
action 19, key: foobar
action 29, incident: kill
action 30, incident: power loss
