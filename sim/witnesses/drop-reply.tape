# plimsoll-sim tape 2
# mutant drop-reply
# P14 after step 16
# the broker closes the connection of line-1
action 1, request: transact in Kafka
action 2, request: publish with an id
action 2, client: line-2
