# plimsoll-sim tape 2
# The fetch was served from one log, so its group did not have to be stored
plan, recent bytes: 0
action 31, request: publish
action 32, request: consume in order
action 32, client: topics-2
action 32, pause: Effects(0)
action 34, request: grow a topic
action 34, order of effects: 4
