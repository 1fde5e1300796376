# plimsoll-sim tape 2
# mutant planted-past-default-shows-unreplicated
# P18 after step 8
# a reply says that offset 0 of orders is REPLICATED, and too few copies have it
plan, an object store: yes
plan, the default levels: yes
action 3, request: publish
action 4, request: read
