# plimsoll-sim tape 2
# The checker took its compaction for a loss
plan, directories: 4
plan, copies needed: All
plan, topics: 2
plan, topic 0, compacts: yes
plan, topic 1, packs: yes
action 6, request: publish
action 6, messages: 2
action 6, key #2: foobar
action 15, incident: a job stays behind
action 17, incident: io error
action 17, at: Force
action 21, request: publish
action 21, key: abc
action 21, bytes: 200
action 21, start 1, interrupted: Some(PowerLoss)
action 21, start 2, disk3: hangs
action 22, request: work on jobs
action 31, incident: power loss
action 31, start 1, at one of the rarest effects: Some(PowerLoss)
action 33, request: share
action 31, start 1, start 1, disk0: hangs
action 31, start 1, start 1, disk1: fails
action 31, start 1, start 1, disk2: hangs
action 132, incident: power loss
action 140, incident: power loss
action 140, start 1, disk2: hangs
action 140, start 1, disk3: hangs
action 140, start 1, interrupted: Some(PowerLoss)
action 140, start 1, after so many: 7
action 140, start 2, disk0: fails
action 140, start 2, disk3: hangs
action 145, request: transact
action 145, messages: 4
action 145, key: abc
action 145, key #2: rare
action 156, request: publish
action 156, messages: 2
action 156, key: abc
action 156, bytes: 30
action 156, key #2: foobar
action 156, tombstone #2: yes
