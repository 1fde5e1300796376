# plimsoll-sim tape 2
# mutant planted-pair-link-alone-decides
# P19 after step 24
# only the link is cut, and the primary loses its place: None
plan, an object store: yes
action 21, incident: a pair
action 21, round 1, then, what happens: the link is cut
