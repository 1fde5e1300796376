# plimsoll-sim tape 2
# mutant planted-policy-takes-one-more
# P1 after step 33
# Log(0, Read { from: 5, max: 50, reader: Of(Members) }) is refused without a cause: OutOfRange
plan, file system: posix-torn
plan, fetch bytes: 300
plan, topic 0, retains: Unconsumed
action 1, request: share
action 12, request: transact
action 13, request: publish
action 13, messages: 4
action 13, bytes #4: 200
action 14, incident: members go on
action 14, turns: 12
action 14, turn 3, step: consume
action 14, turn 6, step: consume
action 48, request: share
action 52, request: share
action 53, request: publish
action 94, request: consume with an epoch
action 94, step: consume
action 120, request: consume with an epoch
action 120, step: consume
action 120, commits: yes
action 123, incident: members go on
action 123, turns: 12
action 123, turn 6, step: consume
