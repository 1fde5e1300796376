# plimsoll-sim tape 2
# mutant planted-every-deletion-continues-ids
# P2 after step 8
# orders begins at 2, though no DEL has deleted it
action 45, request: transact
action 65, request: delete a topic
