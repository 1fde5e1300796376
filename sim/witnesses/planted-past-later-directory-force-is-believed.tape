# plimsoll-sim tape 2
# mutant planted-past-later-directory-force-is-believed
# P15 after step 9
# a reply says that QueueExists(Stream) = {1} of orders is DURABLE, and the primary lacks it
plan, file system: ext4-writeback
plan, topic 0, retains: Unconsumed
action 11, request: consume with an epoch
action 17, incident: io error
action 17, at a tender spot: yes
action 17, spot: (ForceDir, /log)
action 24, request: work
action 24, pause: WithoutForces
action 25, request: share
action 25, order of effects: 4
action 25, pause: OneIsLate
action 25, effects before it: 7
