# plimsoll-sim tape 2
# P22 after step 50
# after 60 s [Log(0, Pause { queue: None, is_paused: false })] is refused: Conflict
action 1, request: consume in order
action 1, client: line-2
action 1, wait ms: 3
action 3, request: publish
action 7, request: consume in order
action 7, client: line-2
action 26, request: pause
action 26, pause: OneIsLate
action 30, request: pause
action 67, request: consume in order
action 67, client: line-2
action 67, step: delete
