# plimsoll-sim tape 2
# mutant planted-removal-before-checkpoint
# P15 after step 16
# the queue shared removes the confirmation of offset 0
plan, file system: posix-torn
action 13, request: share jobs
action 17, request: publish
action 17, messages: 4
action 19, request: share
action 20, request: share
action 27, incident: a share group is reset
action 27, offset: near the end
action 29, request: share
action 29, pause: Effects(0)
action 30, request: consume in order
action 30, order of effects: 4
