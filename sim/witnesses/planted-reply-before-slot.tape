# plimsoll-sim tape 2
# mutant planted-reply-before-slot
# P12 after step 22
# offset 0 of race:france is gone, but no policy removes it
plan, topics: 2
plan, topic 1, retains: Reject
