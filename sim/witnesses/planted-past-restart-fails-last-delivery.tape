# plimsoll-sim tape 2
# mutant planted-past-restart-fails-last-delivery
# P15 after step 61
# a job of orders is given up, and not for its own failures: Content { key: None, value: "0.", headers: [("dead-topic", "orders"), ("dead-group", "jobs"), ("dead-offset", "0"), ("dead-deliveries", "2"), ("dead-reason", "restarted"), ("dead-time", "1800000000002")] }
action 1, request: publish
action 5, request: work on jobs
action 8, request: work on jobs
action 12, incident: kill
action 20, request: work on jobs
action 25, incident: kill
