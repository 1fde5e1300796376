# plimsoll-sim tape 2
# P24: retention and a restart aborted the first transaction of a log
plan, topic 0, retains: Unconsumed
action 7, request: transact in Kafka
action 41, request: transact in Kafka
action 42, incident: a group runs ahead
action 97, incident: power loss
action 131, request: transact in Kafka
action 141, request: transact in Kafka
action 141, step: commit
