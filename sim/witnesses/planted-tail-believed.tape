# plimsoll-sim tape 2
# mutant planted-tail-believed
# P3 after step 14
# a reply says that offset 1 of orders is DURABLE, and the primary lacks it
plan, file system: posix-torn
plan, segment bytes: 67108864
plan, copy whole bytes: 0
plan, thresholds divided by: 4096
beginning, start 1, interrupted: Some(IoError)
beginning, start 1, at a tender spot: yes
beginning, start 1, spot: (Force, .log)
beginning, start 1, after so many: 1
beginning, start 1, it: lets the next one fail
beginning, in a hurry: yes
action 1, request: publish
