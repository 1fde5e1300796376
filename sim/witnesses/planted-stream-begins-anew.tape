# plimsoll-sim tape 2
# mutant planted-stream-begins-anew
# P2 after step 8
# orders ended at 1 before its DEL, and begins at 0
action 13, request: publish
action 19, request: delete a topic
action 19, client: redis-1
