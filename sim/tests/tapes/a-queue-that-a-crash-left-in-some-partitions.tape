# plimsoll-sim tape 2
# P22 after step 90
# after 60 s orders#1 retains Unconsumed, and still has the segments [0, 1]
plan, copy whole bytes: 0
plan, topic 0, packs: yes
plan, topic 0, partitions: 3
action 3, request: transact
action 3, partition #2: 1
action 4, request: work
action 4, partition: 2
action 5, incident: power loss
action 12, incident: members go on
action 12, turn 2, also packed topics: yes
action 14, incident: kill
action 14, at a later effect: yes
action 14, after so many: 5
action 15, request: work
action 15, client: topics-1
