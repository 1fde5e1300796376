# plimsoll-sim tape 2
# mutant planted-no-settings-rewrite
# P3 after step 30
# after a start Setting of orders is 100008, not {-1}
beginning, start 1, interrupted: Some(IoError)
beginning, start 1, at a tender spot: yes
beginning, start 1, spot: (ForceDir, /orders)
beginning, in a hurry: yes
action 28, request: alter a topic
