# plimsoll-sim tape 2
# mutant planted-future-never-ages
# P22 after step 19
# after 60 s orders retains ByAge, and still has the segments [0, 3]
plan, a wild clock: yes
plan, topic 0, retains: ByAge
