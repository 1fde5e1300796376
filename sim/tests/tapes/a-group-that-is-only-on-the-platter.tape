# plimsoll-sim tape 2
# P5: the force of a group's removal failed, and the checker missed the group in a backup
plan, an object store: yes
action 181, incident: io error
action 181, at: ForceDir
action 181, after so many: 3
action 182, incident: backup
action 182.17, request: consume in order
action 182.17, step: seek
action 192, request: consume in order
action 192, step: delete
action 213, incident: backup
