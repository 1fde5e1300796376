# plimsoll-sim tape 2
# P11: one read of plimsoll.toml failed, and a reset that needed a feature was refused as on a full disk
action 2, request: transact
action 6, request: work on jobs
action 27, incident: io error
action 27, at: Read
action 33, incident: a share group is reset
action 33, queue: Jobs
action 33, a job is cancelled first: yes
