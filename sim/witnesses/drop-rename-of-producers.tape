# plimsoll-sim tape 2
# mutant drop-rename-of-producers
# P16 after step 30
# batch 8 has overtaken the one before it
plan, topic 0, packs: yes
plan, topic 0, compacts: yes
action 12, request: produce in sequence
action 93, request: produce in sequence
action 93, codec: lz4
action 93, more messages: 2
action 93, key #2: foobar
action 93, key #3: foobar
action 158, incident: a job stays behind
action 158, interrupted: Some(PowerLoss)
action 175, request: produce in sequence
action 175, mishap: lost batch
