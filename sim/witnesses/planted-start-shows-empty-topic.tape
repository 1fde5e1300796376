# plimsoll-sim tape 2
# mutant planted-start-shows-empty-topic
# P12 after step 17
# offset 0 of orders is gone, but no policy removes it
plan, directories: 2
plan, topic 0, visible when replicated: yes
action 2, request: produce in sequence
action 38, request: produce in sequence
action 39, request: publish with an id
action 45, incident: power loss
action 46, request: read
