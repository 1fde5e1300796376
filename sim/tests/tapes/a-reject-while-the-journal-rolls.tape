# plimsoll-sim tape 2
# The checkpoint replaced the waiting record of the error, and a crash came before its page
plan, segment bytes: 67108864
plan, space ahead: 512
plan, total capacity: 3000
plan, max pending: 4
plan, topic 0, retains: DropOldest
action 2, request: publish
action 2, client: kafka-1
action 2, key: abc
action 2, delay ms: 100
action 3, request: share
action 25, request: publish
action 25, client: kafka-1
action 26, incident: a group runs ahead
action 38, request: publish
action 38, client: kafka-3
action 39, request: publish
action 39, client: kafka-2
action 39, messages: 2
action 39, delay ms: 1500
action 39, key #2: 21
action 39, tombstone: yes
action 45, request: publish
action 45, key: abc
action 45, tombstone: yes
action 46, incident: a group runs ahead
action 59, request: publish
action 59, client: kafka-1
action 59, key: abc
action 64, request: publish
action 64, client: kafka-1
action 64, messages: 2
action 64, key: abc
action 64, key #2: rare
action 68, incident: a group runs ahead
action 82, request: publish
action 82, key: foobar
action 82, delay ms: 100
action 86, request: share
action 91, request: transact
action 113, request: publish
action 113, messages: 4
action 125, incident: power loss
action 191, request: publish
action 191, messages: 4
action 191, delay ms: 5
action 195, request: share
action 199, incident: io error
action 199, at: Force
action 199, after so many: 5
action 200, request: share
action 200, result #2: reject
