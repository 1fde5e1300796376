# plimsoll-sim tape 2
# mutant change-in-the-copy
# P24 after step 19
# offset 0 of orders is stored as Aborted, but transaction 0 can't be aborted: Transaction { producer: 0, began: 13, began_ms: 1800000001003, batches: [0], acknowledged: 1, offset: None, offset_acknowledged: None, commit_sent: Some(29), is_abort_sent: false, may_seem_cut: false, fate: Unknown, ended: None, has_all_markers: false, released: None }
plan, ballast bytes: 8192
plan, copy whole bytes: 0
action 45, incident: an end on a full disk
action 45, publishes: 1
action 45, it commits: yes
action 45, the power fails: yes
