# plimsoll-sim tape 2
# mutant planted-kafka-assignment-answered-early
# P23 after step 29
# a member after nothing but restarts should get the code 0, and is answered {"assignment":"","error":25,"kind":null,"protocol":null,"throttle":0}
plan, kafka-groups: yes
beginning, a member stays: yes
action 26, incident: power loss
