# plimsoll-sim tape 2
# mutant planted-seek-unbounded
# P5 after step 6
# the ordered group of orders is moved past the end
action 52, request: consume in order
action 52, step: too far
action 52, seeks: yes
