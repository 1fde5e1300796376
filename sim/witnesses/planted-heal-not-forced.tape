# plimsoll-sim tape 2
# mutant planted-heal-not-forced
# P20 after step 13
# the broker has destroyed the last whole copy of offset 0 of orders
plan, directories: 3
plan, topic 0, roll ms: 30
action 1, request: publish
action 4, incident: damage
action 4, hits: 2
action 4, hit 1, file: topics/orders/log/00000000000000000000.log
action 4, hit 1, the broker runs: yes
action 4, hit 1, somebody: scrubs
action 4, hit 2, the broker: loses power
action 4, hit 2, disk0, length of topics/orders/log/00000000000000000000.log #2: 1 back from the newest
action 4, hit 2, disk1, length of topics/orders/log/00000000000000000000.log: 1 back from the newest
action 4, hit 2, disk2, length of topics/orders/log/00000000000000000000.log #2: 19 back from the newest
