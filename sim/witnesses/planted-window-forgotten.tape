# plimsoll-sim tape 2
# mutant planted-window-forgotten
# P16 after step 13
# batch 0 is at offset 0 and at offset 1
action 98, request: produce in sequence
action 99, request: produce in sequence
action 103, incident: power loss
action 107, request: produce in sequence
action 107, mishap: timeout
