# plimsoll-sim tape 2
# mutant drop-rename-of-topic
# P10 after step 9
# without a failure: Halted("making topic orders: directory not empty: topics/orders")
action 71, request: delete a topic
