# plimsoll-sim tape 2
# The start was refused with missing-log
plan, directories: 3
plan, copies needed: All
plan, topic 0, partitions: 2
action 9, incident: a share group is reset
action 9, a job is cancelled first: yes
action 9, partition: 1
action 13, request: transact
action 37, request: transact
action 38, incident: io error
action 38, at: Rename
action 38, after so many: 5
action 39, request: share
action 41, request: share jobs
action 42, request: share
action 50, request: share
action 50, result #3: reject
action 85, incident: power loss
action 85, start 1, disk0: is lost
action 85, start 1, interrupted: Some(IoError)
action 129, request: delete a topic
