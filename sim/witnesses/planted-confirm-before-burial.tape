# plimsoll-sim tape 2
# mutant planted-confirm-before-burial
# P6 after step 28
# after a start Done(Jobs, 0) of orders is 1, not {-1}
action 45, request: publish
action 69, request: work on jobs
action 125, request: work on jobs
action 127, incident: stop
action 138, incident: io error
action 138, at a rare effect: yes
action 144, request: work on jobs
action 146, request: work on jobs
action 146, step: fail
