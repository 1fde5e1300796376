# plimsoll-sim tape 2
# mutant drop-remove-of-copy
# P8 after step 7
# no broker starts on a backup: Some(Halted("I/O failure during recovery: exists already: topics/default/log/00000000000000000000.log.tmp"))
action 74, incident: backup
