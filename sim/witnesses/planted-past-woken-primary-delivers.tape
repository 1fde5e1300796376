# plimsoll-sim tape 2
# mutant planted-past-woken-primary-delivers
# P15 after step 31
# another broker has taken over, and the old one delivers a job: "MSG 0 job\nEND 1\n"
plan, an object store: yes
action 10, incident: a pair
action 10, round 1, then, what happens: the primary freezes
action 10, round 1, then, a worker stays connected: yes
