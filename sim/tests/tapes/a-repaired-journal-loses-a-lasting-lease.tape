# plimsoll-sim tape 2
# P15 after step 38
# the queue stream of race:france#1 delivers offset 0 while client 0 has it
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 1, partitions: 3
plan, topic 1, leases outlast a restart: yes
action 129, incident: a group runs ahead
action 129, log: 3
action 135, request: work
action 135, client: topics-1
action 135, topic: 1
action 159, request: work
action 159, topic: 1
action 159, partition: 1
action 200, incident: damage
action 200, log: 3
action 200, file: Journal(Stream)
calm, a client names whole topics: yes
