# plimsoll-sim tape 2
# mutant planted-past-cancel-waits-for-copies
# P22 after step 18
# line-1 has no reply to [Log(0, Queue(Jobs, Cancel { offset: 0 }))] after 5700 ms
plan, directories: 2
plan, topic 0, visible when replicated: yes
action 436, incident: broken copy
action 443, request: publish
action 446, request: work on jobs
action 454, request: work on jobs
action 454, step: cancel
action 460, request: publish
action 460, pause: Milliseconds(1200)
action 461, request: publish
action 461, pause: Milliseconds(1200)
action 462, request: publish
action 462, pause: Milliseconds(1200)
