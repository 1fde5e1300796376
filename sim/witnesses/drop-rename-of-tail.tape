# plimsoll-sim tape 2
# mutant drop-rename-of-tail
# P3 after step 12
# a reply says that offset 0 of orders is DURABLE, and the primary lacks it
action 11, incident: power loss
