# plimsoll-sim tape 2
# mutant planted-replicated-without-store
# P18 after step 11
# a reply says that offset 0 of orders is REPLICATED, and too few copies have it
plan, an object store: yes
action 34, incident: broken copy
action 41, request: publish with an id
action 41, replicated: yes
