# plimsoll-sim tape 2
# mutant drop-force-of-watermark
# P8 after step 11
# nothing is damaged, and a start fails: Halted("topic default: watermark-unreadable")
action 11, incident: power loss
action 11, disk0, length of topics/default/watermark: 1 back from the newest
