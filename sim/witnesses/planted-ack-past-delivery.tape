# plimsoll-sim tape 2
# mutant planted-ack-past-delivery
# P5 after step 7
# the ordered group of orders is moved past the end
action 141, request: publish
action 143, request: consume in order
action 150, request: consume in order
action 150, step: too far
