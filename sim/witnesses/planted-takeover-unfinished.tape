# plimsoll-sim tape 2
# mutant planted-takeover-unfinished
# P18 after step 26
# all disks are there, and no directory is chosen: store can't be taken over: no such file or directory: topics
plan, an object store: yes
plan, topic 0, luck with the store: 2
action 2, incident: kill
action 3, incident: kill
action 3, at a later effect: yes
action 3, at: Rename
action 3, after so many: 3
action 4, request: read
action 3, start 1, the store is away: yes
action 5, incident: takeover
