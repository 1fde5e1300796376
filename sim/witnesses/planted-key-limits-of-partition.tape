# plimsoll-sim tape 2
# mutant planted-key-limits-of-partition
# P29 after step 38
# key a has 3 deliveries in a period, and 2 may
action 7, incident: keys take turns
action 7, limits of a key: (0, 2)
action 7, partitions: 2
action 7.2, partition #6: 1
