# plimsoll-sim tape 2
# mutant planted-past-cancel-waits-for-copies
# P22: with visible=replicated and a missing copy, a CANCEL was never answered.
plan, directories: 2
plan, topic 0, visible when replicated: yes
action 436, incident: broken copy
action 443, request: publish
action 446, request: work on jobs
action 454, request: work on jobs
action 454, step: cancel
action 460, request: publish
action 460, client: line-2
action 460, pause: Milliseconds(1200)
action 461, request: publish
action 461, client: line-2
action 461, pause: Milliseconds(1200)
action 462, request: publish
action 462, client: line-2
action 462, pause: Milliseconds(1200)
action 463, request: publish
action 463, client: line-2
action 463, pause: Milliseconds(1200)
action 464, request: publish
action 464, client: line-2
action 464, pause: Milliseconds(1200)
