# plimsoll-sim tape 2
# mutant planted-past-history-from-lagging-copy
# P20: a start took the history of a copy that was left behind, and a deleted topic came back
plan, directories: 2
plan, copies needed: Number(1)
action 1, request: publish
action 20, incident: damage
action 20, a copy is left behind: yes
action 20.0, request: delete a topic
action 20, hit 1, the broker: is killed
action 20, hit 1, file: topics/.history
action 20, hit 1, deed: has a flipped bit
