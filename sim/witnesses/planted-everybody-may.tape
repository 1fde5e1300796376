# plimsoll-sim tape 2
# mutant planted-everybody-may
# P14 after step 5
# a guest may do Log(0, Publish { batch: 0, keep: None, by_key: false })
plan, a file of users: yes
action 2, request: transact
action 2, client: line-guest
