# plimsoll-sim tape 2
# mutant planted-pair-full-store-ends-primary
# P19 after step 49
# the store fails for both, and the primary loses its place: Some(Halted("the standby takes over"))
plan, an object store: yes
plan, file system: ext4
plan, a pair: yes
plan, severity: 2
plan, slow copies: yes
action 39, incident: a pair
action 39, rounds: 2
action 39, round 2, actions meanwhile: 20
action 39, round 2, a quiet minute: yes
action 39, round 2, then, actions meanwhile: 0
action 39, round 2, then, what happens: the store fails for both
action 39, round 2, then, only for changes: yes
