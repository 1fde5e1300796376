# plimsoll-sim tape 2
# Its creation was never finished, so no scrub healed it
plan, directories: 3
plan, ballast bytes: 8192
action 2, incident: an end on a full disk
action 2, step: offset
action 17, incident: damage
action 17, hit 1, file: topics/.commit/log/00000000000000000000.log
