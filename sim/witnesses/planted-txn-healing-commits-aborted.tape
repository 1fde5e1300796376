# plimsoll-sim tape 2
# mutant planted-txn-healing-commits-aborted
# P24 after step 32
# offset 0 of orders is stored as Committed, but transaction 0 can't be committed: Transaction { producer: 0, began: 14, began_ms: 1800000000010, batches: [0], acknowledged: 1, offset: None, offset_acknowledged: None, commit_sent: None, is_abort_sent: true, fate: Aborted, ended: Some(26), has_all_markers: false, released: Some(26) }
plan, directories: 2
plan, topic 0, compacts: yes
action 3, incident: a producer goes on
action 4, incident: a producer goes on
action 5, incident: a producer goes on
action 5, step: abort
action 6, incident: damage
action 6, the copies are stale: yes
action 6.0, request: publish
action 6.0, bytes: 200
action 6.1, request: publish
action 6.1, bytes: 200
action 6.2, request: publish
action 6.2, bytes: 200
action 6.2, pause: Milliseconds(60)
action 6.3, request: publish
action 6.3, bytes: 200
action 6, segment from the end: 2
