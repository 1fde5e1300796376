# plimsoll-sim tape 2
# mutant planted-pair-restart-shows-outcome
# P18 after step 59
# a reply says that the marker of transaction 0 of orders is REPLICATED, and too few copies have it
plan, kafka-txns: yes
plan, an object store: yes
action 36, incident: a pair
action 36, rounds: 2
action 36, round 2, then, what happens: the primary restarts while the store fails
