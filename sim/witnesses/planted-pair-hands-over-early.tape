# plimsoll-sim tape 2
# mutant planted-pair-hands-over-early
# P19 after step 26
# a switch-over ends with Some(Halted("another process has claimed the store"))
plan, an object store: yes
action 160, incident: a pair
