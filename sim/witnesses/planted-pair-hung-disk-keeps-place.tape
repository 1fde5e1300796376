# plimsoll-sim tape 2
# mutant planted-pair-hung-disk-keeps-place
# P22 after step 43
# the standby does not take over in time: Some(PairStatus { is_primary: false, partner: "machine2:7717", is_linked: true, obstacle: "", set_aside: 0, partner_set_aside: 0 })
plan, an object store: yes
action 162, incident: a pair
action 162, rounds: 2
action 162, round 2, then, what happens: its disk hangs
