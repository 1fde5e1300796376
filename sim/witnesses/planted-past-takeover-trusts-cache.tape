# plimsoll-sim tape 2
# mutant planted-past-takeover-trusts-cache
# P19 after step 32
# after a start Exists of orders is -1, not {1}
plan, directories: 4
plan, an object store: yes
action 7, incident: io error
action 15, request: publish
action 17, incident: recover fully
action 26, request: publish
action 26, order of effects: 2
action 27, incident: takeover
action 27, start 1, interrupted: Some(IoError)
action 27, start 1, at: Force
action 27, start 1, after so many: 10
