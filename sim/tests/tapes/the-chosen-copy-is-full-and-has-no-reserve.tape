# plimsoll-sim tape 2
# The checker demanded a start without room
plan, directories: 2
action 28, incident: kill
action 28, start 1, disk0: is lost
action 72, incident: takeover behind a reader
action 74, request: consume with an epoch
action 79, request: share jobs
action 100, incident: takeover behind a reader
action 104, incident: full disk
action 119, incident: kill
action 119, start 1, the disk is still full: yes
action 119, start 1, disk1: is lost
action 122, request: consume a partition
action 129, incident: full disk
action 140, incident: kill
action 140, start 1, the disk is still full: yes
action 140, start 2, the disk is still full: yes
action 140, start 2, disk0: is lost
