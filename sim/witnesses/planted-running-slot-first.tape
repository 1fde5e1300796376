# plimsoll-sim tape 2
# mutant planted-running-slot-first
# P8 after step 27
# nothing is damaged, and a start fails: Halted("topic orders: watermark-unreadable")
action 1, incident: power loss
action 1, start 1, interrupted: Some(PowerLoss)
action 1, start 2, interrupted: Some(PowerLoss)
action 1, start 2, at a tender spot: yes
action 1, start 2, after so many: 2
action 1, start 2, write in progress to topics/orders/watermark at 4096: 48 bytes done
action 1, start 3, interrupted: Some(PowerLoss)
action 1, start 4, interrupted: Some(PowerLoss)
action 1, start 4, at a tender spot: yes
action 1, start 4, write in progress to topics/orders/watermark at 0: 48 bytes done
