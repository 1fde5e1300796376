# plimsoll-sim tape 2
# mutant planted-past-takeover-lacks-new-group
# P21 after step 40
# of one transaction Log(0, Publish { batch: 1, keep: None, by_key: false }) has happened, and Log(0, Commit { group: Ordered, next: 1, member: None }) has not
plan, directories: 3
plan, copies needed: All
action 2, incident: broken copy
action 5, request: publish
action 14, request: consume in order
action 22, request: transact
action 22, finishes: yes
action 31, incident: kill
action 31, start 1, disk0: is lost
action 31, start 1, interrupted: Some(PowerLoss)
action 31, start 2, disk2: hangs
action 31, start 2, interrupted: Some(IoError)
action 31, start 2, at a tender spot: yes
