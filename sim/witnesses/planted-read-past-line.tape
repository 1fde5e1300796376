# plimsoll-sim tape 1
# mutant planted-read-past-line
# P4 after step 156
# offset 0 of default is delivered, but the platter ends at 0
client 0, action 1: publishes ACCEPTED
client 0, action 2: fetches and waits
