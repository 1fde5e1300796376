# plimsoll-sim tape 2
# A start committed partition 1, and a power loss then undid the creation of partition 0 (P8).
plan, an object store: yes
plan, thresholds divided by: 64
plan, topic 0, partitions: 2
beginning, start 1, interrupted: Some(PowerLoss)
beginning, start 1, after so many: 3
beginning, start 2, interrupted: Some(PowerLoss)
beginning, start 2, after so many: 26
beginning, start 2, start 1, interrupted: Some(PowerLoss)
beginning, start 2, start 1, after so many: 9
beginning, start 2, start 1, disk0, dirty sectors of topics/orders/watermark: each by itself
beginning, start 2, start 1, disk0, sector 0 of topics/orders/watermark: stale
