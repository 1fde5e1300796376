# plimsoll-sim tape 2
# mutant planted-declaration-stored-first
# P33 after step 22
# partition 0 of a queue has "CONFIGURED lease-ms=20000 retry-ms=0 retry-max-ms=3600000 max-deliveries=0 order=none expire-ms=0\n", but it is Model { declared: Some([Some(25000), None]), held: [Some(25000), None] }
action 179, incident: a queue is declared
action 179, partitions: 2
action 179.0, retry-max-ms: 2
action 179.0, a crash in the request: yes
action 179.0, steps: 2
