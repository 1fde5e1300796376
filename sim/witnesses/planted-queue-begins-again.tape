# plimsoll-sim tape 2
# mutant planted-queue-begins-again
# P15 after step 22
# the queue shared of orders delivers offset 0 after it was confirmed or cancelled
plan, topic 0, roll ms: 30
action 16, request: publish
action 37, request: share
action 39, incident: damage
