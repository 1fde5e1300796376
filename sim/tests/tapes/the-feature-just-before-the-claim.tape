# plimsoll-sim tape 2
# P1: a takeover copied a compressed batch, and did not know of its feature
plan, an object store: yes
action 49, request: produce in sequence
action 54, request: produce in sequence
action 54, codec: zstd
action 54, pause: PrimaryOnly
action 71, incident: takeover
action 71, the old broker lives: yes
action 71, effects of the new one: 10
action 71, effects of the new one #2: 10
action 71, effects of the new one #3: 30
