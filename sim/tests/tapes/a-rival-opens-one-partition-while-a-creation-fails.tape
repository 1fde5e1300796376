# plimsoll-sim tape 2
# The OPEN of the topic was answered, though only the rival's partition had the queue
plan, ballast bytes: 8192
plan, topic 0, partitions: 3
action 43, request: work on jobs
action 43, client: topics-2
action 43, pause: WithoutForces
action 45, incident: full disk
action 46, request: work on jobs
