# plimsoll-sim tape 2
# The start left the topic's old name on the platter
action 74, incident: power loss
action 244, incident: io error
action 244, at a tender spot: yes
action 244, spot: (ForceDir, topics)
action 255, incident: full disk
action 273, request: delete a topic
action 273, start 1, the disk is still full: yes
