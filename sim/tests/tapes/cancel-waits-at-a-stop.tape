# plimsoll-sim tape 2
# P15: a stop answered a waiting CANCEL with an empty list of messages, and not with an error.
plan, directories: 2
plan, topic 0, visible when replicated: yes
action 436, incident: broken copy
action 443, request: publish
action 446, request: work on jobs
action 454, request: work on jobs
action 454, step: cancel
action 465, incident: stop
