# plimsoll-sim tape 2
# mutant drop-write
# P3 after step 17
# a reply says that offset 4 of orders is DURABLE, and the primary lacks it
action 4, incident: a group runs ahead
action 4, a member joins first: yes
