# plimsoll-sim tape 2
# mutant drop-slot
# P9 after step 1
# only a recovery that was interrupted fails: Some(Halted("topic default: watermark-unreadable"))
beginning, start 1, the recovery is audited: yes
