# plimsoll-sim tape 2
# mutant planted-kafka-members-outlive-takeover
# P23 after step 40
# a member after a restore or a takeover should get the code 25, and is answered {"assignment":"its share","error":0,"kind":"test","protocol":"any","throttle":0}
plan, kafka-groups: yes
plan, directories: 2
plan, pad forces: 512
beginning, a member stays: yes
action 53, incident: io error
action 53, after so many: 4
action 55, request: publish
action 55, pause: PrimaryOnly
action 59, request: publish
action 59, pause: PrimaryOnly
action 59, start 1, disk0: is lost
