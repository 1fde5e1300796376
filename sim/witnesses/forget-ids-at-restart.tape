# plimsoll-sim tape 2
# mutant forget-ids-at-restart
# P16 after step 12
# batch 0 is at offset 0 and at offset 1
action 155, request: publish with an id
action 160, incident: power loss
action 171, request: publish with an id
action 171, repeats: Some(0)
