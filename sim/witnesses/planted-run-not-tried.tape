# plimsoll-sim tape 2
# mutant planted-run-not-tried
# P18 after step 30
# all disks are there, and no directory is chosen: brokers have served from disk0 and from disk1, each without the other, and both can have messages that the other lacks; start with one of them, and remove the files of the other one
plan, directories: 3
action 391, incident: power loss
action 391, start 1, disk0: hangs
action 391, start 1, disk2: hangs
action 391, start 2, interrupted: Some(PowerLoss)
action 391, start 2, after so many: 5
action 391, start 3, disk0: hangs
action 392, incident: kill
