# plimsoll-sim tape 2
# P16 after step 17
# batch 2 is out of order, but the one before it is to be tried again
plan, an object store: yes
action 75, request: produce in sequence
action 81, request: produce in sequence
action 81, pause: PrimaryOnly
action 82, incident: broken copy
action 102, request: produce in sequence
action 102, codec: zstd
action 114, request: poll
action 125, request: produce in sequence
