# plimsoll-sim tape 2
# mutant planted-txn-repeats-aborted
# P2 after step 15
# offset 0 of orders had message 0, and has 1
plan, ballast bytes: 8192
action 160, incident: an end on a full disk
calm, last steps: 2
calm, the sequence is used again: yes
