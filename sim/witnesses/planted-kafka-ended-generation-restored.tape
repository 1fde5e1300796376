# plimsoll-sim tape 2
# mutant planted-kafka-ended-generation-restored
# P23 after step 35
# a member that has left should get the code 25, and is answered {"assignment":"its share","error":0,"kind":"test","protocol":"any","throttle":0}
plan, kafka-groups: yes
beginning, a member stays: yes
calm, the member is replaced: yes
