# plimsoll-sim tape 2
# The broker refuses the connection and says so; the checker took that for a failure
plan, directories: 3
plan, commit log bytes: 1500
plan, memory: 1048576
plan, a file of users: yes
plan, scram: yes
plan, topics: 2
plan, topic 0, partitions: 3
plan, topic 1, partitions: 2
action 23, request: transact
action 23, partition: 1
action 23, bytes: 30
action 25, request: work on jobs
action 25, queue: ByKey
action 109, request: transact
action 113, request: transact
action 113, topic: 1
action 182, request: share
action 398, request: work on jobs
action 398, client: topics-1
action 482, request: consume with an epoch
action 489, request: work on jobs
action 489, client: topics-2
action 489, topic: 1
action 489, pause: PrimaryOnly
action 492, request: consume with an epoch
action 492, step: consume
action 492, pause: PrimaryOnly
action 493, request: share
action 493, client: kafka-3
action 493, queue: ByKey
action 493, pause: PrimaryOnly
action 497, request: consume with an epoch
action 497, step: consume
action 497, pause: PrimaryOnly
action 500, request: transact
action 500, client: redis-guest
action 500, pause: PrimaryOnly
action 505, request: consume with an epoch
action 505, step: consume
action 505, pause: Effects(1)
action 507, request: grow a topic
action 507, topic: 1
action 507, pause: PrimaryOnly
action 530, request: publish
action 530, client: kafka-2
action 530, topic: 1
action 530, codec: gzip
action 530, pause: PrimaryOnly
action 540, request: transact
action 540, client: topics-2
action 540, pause: PrimaryOnly
action 541, request: transact
action 541, client: redis-2
action 541, pause: PrimaryOnly
action 545, request: work on jobs
action 545, client: line-guest
action 545, pause: PrimaryOnly
action 588, request: transact
action 588, pause: PrimaryOnly
action 591, request: work on jobs
action 591, client: redis-1
action 591, pause: PrimaryOnly
action 597, request: consume with an epoch
action 597, client: kafka-guest
