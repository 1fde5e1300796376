# plimsoll-sim tape 2
# A power loss in a round of damage takes a WRITTEN message, and its offset goes to another one.
plan, directories: 3
plan, idle anchor ms: 5000
plan, odd settings: yes
plan, flush messages: Some(20)
action 551, incident: damage
action 551, actions meanwhile: 5
action 551.2, request: publish
action 551.2, unforced: Some(Written)
action 551, hit 1, the broker: loses power
action 551, hit 1, disk0, length of topics/orders/log/00000000000000000000.log: 1 back from the newest
action 551, hit 1, disk1, dirty sectors of topics/orders/log/00000000000000000000.log: each by itself
action 551, hit 1, disk1, sector 0 of topics/orders/log/00000000000000000000.log: old
action 551, hit 1, disk2, length of topics/orders/log/00000000000000000000.log #2: 31 back from the newest
action 551, hit 1, the broker runs: yes
action 551, hit 1, turns: 8
action 551, hit 1, somebody #2: publishes
