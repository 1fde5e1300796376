# plimsoll-sim tape 2
# mutant forget-ids
# P16 after step 6
# batch 0 is at offset 0 and at offset 1
action 51, request: publish with an id
action 53, request: publish with an id
action 53, repeats: Some(0)
