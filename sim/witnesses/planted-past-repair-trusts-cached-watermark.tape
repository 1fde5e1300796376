# plimsoll-sim tape 2
# mutant planted-past-repair-trusts-cached-watermark
# P20 after step 76
# after a repair the copies do not become complete: Some(Halted("topic orders: missing-segment"))
plan, directories: 2
plan, thresholds divided by: 4096
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 1, partitions: 2
plan, topic 1, compacts: yes
plan, topic 1, compact max lag ms: 500
action 26, request: publish
action 26, topic: 1
action 26, partition: 1
action 26, bytes: 200
action 67, incident: damage
action 67, hits: 4
action 67, hit 1, the broker: is killed
action 67, hit 1, file: topics/race%3Afrance%231/producers
action 67, hit 1, the broker runs: yes
action 67, hit 1, turns: 8
action 67, hit 1, hundreds of µs: 47
action 67, hit 1, hundreds of µs #2: 28
action 67, hit 1, hundreds of µs #3: 92
action 67, hit 1, hundreds of µs #4: 26
action 67, hit 1, somebody #2: scrubs
action 67, hit 1, hundreds of µs #5: 49
action 67, hit 1, somebody #3: publishes
action 67, hit 1, hundreds of µs #6: 88
action 67, hit 1, hundreds of µs #7: 63
action 67, hit 1, hundreds of µs #8: 19
action 67, hit 3, the broker: is killed
action 67, hit 3, file: topics/orders/log/00000000000000000000.log
action 67, hit 4, in a copy: yes
action 67, hit 4, file: topics.new/orders/log/00000000000000000000.log
action 67, afterwards, the repair loses power: yes
action 67, afterwards, after tens of effects: 38
action 67, afterwards, disk0, dirty sectors of topics/orders/watermark: each by itself
action 67, afterwards, disk0, sector 0 of topics/orders/watermark: unforced version 0
