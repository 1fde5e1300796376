# plimsoll-sim tape 2
# mutant planted-past-history-from-lagging-copy
# P20 after step 39
# on disk0 alone: after a start Exists of orders is 1, not {-1}
plan, directories: 2
plan, copies needed: Number(1)
action 20, incident: damage
action 20, a copy is left behind: yes
action 20.0, request: delete a topic
action 20, hit 1, the broker: is killed
action 20, hit 1, file: topics/.history
