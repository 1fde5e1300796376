# plimsoll-sim tape 2
# The request was refused as if the disk were full
action 157, request: transact in Kafka
action 181, request: work on jobs
action 181, queue: ByKey
action 183, request: publish
action 184, incident: io error
action 184, at a rare effect: yes
action 184, after so many: 3
action 191, request: work on jobs
action 194, incident: a share group is reset
action 194, queue: ByKey
action 194, a job is cancelled first: yes
