# plimsoll-sim tape 2
# mutant planted-job-key-forgotten
# P15 after step 43
# the queue by key of orders delivers offset 4 before offset 0 of its key is durably done
action 7, request: transact in Kafka
action 8, request: work on jobs
action 8, queue: ByKey
action 17, request: transact in Kafka
action 17, key: 21
action 32, incident: a late end
action 32, messages: 4
action 32, key #4: 21
action 32, step #4: commit
action 37, request: work on jobs
action 37, queue: ByKey
action 46, request: work on jobs
action 46, queue: ByKey
action 46, step: fail
action 46, delay ms: 3000
action 138, incident: power loss
