# plimsoll-sim tape 2
# mutant planted-flows-not-listed
# P1 after step 9
# disk0 has flows, and does not list "flows"
plan, topic 0, queues go by keys: yes
action 17, incident: jobs form a flow
