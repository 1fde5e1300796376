# plimsoll-sim tape 2
# mutant planted-sidecar-believed
# P1 after step 40
# nothing is damaged, and the broker prints CORRUPT_RECORD reason=offset 1 of topic orders can't be read: a damaged record, segment 0, position 61; stop the broker and run plimsoll verify
plan, odd settings: yes
plan, odd index stride: 1
action 3, request: publish
action 3, bytes: 30
action 5, request: work on jobs
action 10, incident: a group runs ahead
action 23, request: publish with an id
action 23, key: rare
action 31, request: work on jobs
action 40, incident: damage
action 40, segment from the end: 2
