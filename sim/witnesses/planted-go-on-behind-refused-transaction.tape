# plimsoll-sim tape 2
# mutant planted-go-on-behind-refused-transaction
# P6 after step 12
# the ordered group of orders is at {-1, 0}, and gets 3..4
plan, fetch bytes: 300
action 5, request: publish
action 5, bytes: 200
action 6, request: publish
action 6, client: kafka-1
action 6, codec: lz4
action 6, more messages: 2
action 12, incident: io error
action 21, request: consume in order
action 32, request: transact
action 32, finishes: yes
action 12, it: finds space for half
action 44, request: consume in order
action 44, step: fetch
