# plimsoll-sim tape 2
# mutant planted-share-reset-forgets-cancelled
# P15 after step 21
# the queue by key of orders delivers offset 0 after it was cancelled or rejected
action 9, request: publish with an id
action 13, request: work on jobs
action 13, queue: ByKey
action 28, incident: a share group is reset
action 28, queue: ByKey
action 28, a job is cancelled first: yes
