# plimsoll-sim tape 1
# mutant planted-no-group-rewrite
# P5 after step 398
# ACKED 1 of group g0, but the platter has None
plan, clients: 2
client 1, action 0: fetches and waits
client 0, action 1: publishes bytes with key and headers
client 1, action 1: acknowledges all
force-dir 1 of default/groups: fails
