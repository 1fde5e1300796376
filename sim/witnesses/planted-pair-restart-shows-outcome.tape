# plimsoll-sim tape 2
# mutant planted-pair-restart-shows-outcome
# P18 after step 27
# a reply says that the marker of transaction 1 of orders is REPLICATED, and too few copies have it
plan, an object store: yes
action 1, incident: a read during a commit
action 2, incident: a read during a commit
action 3, incident: kill
action 8, request: read
