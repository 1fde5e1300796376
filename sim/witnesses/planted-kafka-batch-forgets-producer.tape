# plimsoll-sim tape 2
# mutant planted-kafka-batch-forgets-producer
# P16 after step 14
# batch 0 is at offset 1 and at offset 2
plan, pad forces: 512
action 40, request: produce in sequence
action 64, request: produce in sequence
action 64, codec: lz4
action 64, pause: Effects(1)
action 65, incident: power loss
action 65, at a later effect: yes
action 65, at: Force
action 65, after so many: 5
action 66, request: publish
action 74, request: produce in sequence
