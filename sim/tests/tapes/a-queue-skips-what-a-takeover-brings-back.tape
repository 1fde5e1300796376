# plimsoll-sim tape 2
# P18 after step 46
# after a start Done(Stream, 0) of orders is 1, not {-1}
plan, directories: 3
action 14, incident: power loss
action 14, start 1, disk0: is lost
action 39, request: produce in sequence
action 39, client: kafka-2
action 42, incident: a group runs ahead
action 110, request: produce in sequence
action 110, client: kafka-2
action 110, messages: 2
action 110, codec: snappy
action 110, more messages: 1
action 137, incident: broken copy
action 137, how: hangs
action 153, request: work
action 154, request: publish
action 154, client: redis-2
action 154, trims: yes
action 158, request: work
action 158, client: redis-2
action 165, incident: kill
action 165, start 1, disk1: is lost
