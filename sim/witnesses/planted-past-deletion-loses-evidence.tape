# plimsoll-sim tape 2
# mutant planted-past-deletion-loses-evidence
# P8 after step 22
# nothing is damaged, and a start fails: Halted("topic race%3Afrance: missing-log")
plan, topics: 2
plan, topic 1, partitions: 2
action 10, incident: io error
action 10, at a tender spot: yes
action 10, spot: (ForceDir, topics)
action 14, request: delete a topic
action 14, topic: 1
action 14, start 1, at one of the rarest effects: Some(PowerLoss)
action 14, start 1, disk0, rename of topics/race%3Afrance to race%3Afrance.tmp: lost
