# plimsoll-sim tape 2
# mutant planted-anchor-alone
# P8 after step 51
# nothing is damaged, and a start fails: Halted("topic orders%231: watermark-unreadable")
plan, copy whole bytes: 0
plan, idle anchor ms: 20
plan, topic 0, packs: yes
plan, topic 0, partitions: 3
action 6, incident: a job stays behind
action 6, log: 1
action 8, incident: power loss
action 8, disk0, dirty sectors of topics/orders%231/queues/stream/watermark: each by itself
action 8, disk0, sector 0 of topics/orders%231/queues/stream/watermark: stale (3)
action 8, disk0, dirty sectors of topics/orders%231/watermark: each by itself
action 8, disk0, sector 0 of topics/orders%231/watermark: garbage
action 8, disk0, dirty sectors of topics/orders%232/watermark: each by itself
action 8, disk0, sector 0 of topics/orders%232/watermark: stale
action 8, start 1, interrupted: Some(IoError)
action 8, start 2, interrupted: Some(PowerLoss)
action 8, start 3, interrupted: Some(PowerLoss)
action 8, start 3, at: Force
action 8, start 3, after so many: 26
action 8, start 3, write in progress to topics/orders%231/watermark at 4096: 48 bytes done
