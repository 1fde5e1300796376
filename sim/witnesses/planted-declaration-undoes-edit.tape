# plimsoll-sim tape 2
# mutant planted-declaration-undoes-edit
# P33 after step 19
# partition 0 of a queue has "CONFIGURED lease-ms=20000 retry-ms=1000 retry-max-ms=3600000 max-deliveries=20 order=none expire-ms=25000 keep-results-ms=86400000\n", but it is Model { declared: Some([None, Some(25000)]), held: [None, Some(22000)] }
action 10, incident: a queue is declared
action 10.0, retry-max-ms: 2
action 10.0, expire-ms: 2
action 10.1, the operator edits: yes
action 10.1, setting: 1
action 10.3, expire-ms: 2
