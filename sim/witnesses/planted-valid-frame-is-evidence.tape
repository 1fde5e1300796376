# plimsoll-sim tape 2
# mutant planted-valid-frame-is-evidence
# P8 after step 19
# nothing is damaged, and a start fails: Halted("topic orders/stream: bad-length")
plan, journal bytes: 4096
action 1, request: work
action 6, request: publish
action 6, messages: 4
action 51, request: publish
action 54, request: publish
action 57, request: publish
action 57, delay ms: 1500
action 58, request: publish with an id
action 58, messages: 2
action 58, delay ms #2: 100
action 63, incident: power loss
action 63, at a later effect: yes
action 64, request: work
action 63, disk0, dirty sectors of topics/orders/queues/stream/log/00000000000000000000.log: each by itself
action 63, disk0, sector 0 of topics/orders/queues/stream/log/00000000000000000000.log: old
