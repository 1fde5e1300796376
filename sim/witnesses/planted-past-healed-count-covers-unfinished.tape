# plimsoll-sim tape 2
# mutant planted-past-healed-count-covers-unfinished
# P8 after step 31
# nothing is damaged, and a start fails: Halted("topic orders%231: missing-log")
plan, directories: 3
action 1, request: grow a topic
action 1, pause: PrimaryOnly
action 2, request: read
action 2, pause: Effects(5)
action 3, request: read
action 3, pause: Effects(5)
action 4, request: read
action 4, pause: Effects(5)
action 5, request: read
action 5, pause: Effects(5)
action 6, request: read
action 6, pause: Effects(5)
action 7, request: read
action 7, pause: Effects(5)
action 8, request: read
action 8, pause: Effects(5)
action 30, incident: broken copy
action 30, how: hangs
action 31, request: read
action 32, incident: kill
action 32, start 1, disk0: is lost
