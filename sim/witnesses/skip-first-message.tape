# plimsoll-sim tape 2
# mutant skip-first-message
# P6 after step 9
# a reader of orders from offset 0 gets Delivery { messages: [(1, Content { key: None, value: "1.", headers: [] }), (2, Content { key: None, value: "2.", headers: [] })], gaps: [], names_gaps: true, stable: None, is_crowded_out: false, leader_epoch: None, times: [], counts: [], first_sent: None, assumed_end: None }
