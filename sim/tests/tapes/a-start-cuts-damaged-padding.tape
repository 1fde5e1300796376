# plimsoll-sim tape 2
# The cut rewrote a sector with a durable message, and a power loss tore it
plan, file system: posix-torn
plan, topic 0, roll ms: 30
action 2, request: publish
action 6, request: publish
action 6, client: kafka-2
action 6, messages: 4
action 6, codec: lz4
action 6, more messages: 2
action 8, request: publish
action 8, messages: 4
action 9, request: transact
action 9, messages: 2
action 9, messages #2: 4
action 11, request: transact
action 11, messages #2: 4
action 14, request: publish
action 14, client: kafka-1
action 14, codec: snappy
action 14, more messages: 5
action 23, request: publish
action 23, messages: 2
action 37, request: publish
action 43, incident: damage
action 43, segment from the end: 1
action 43, percent into it: 99
action 44, request: transact
action 52, incident: power loss
action 52, start 1, interrupted: Some(PowerLoss)
action 52, start 2, at one of the rarest effects: Some(PowerLoss)
action 52, start 2, disk0, dirty sectors of topics/orders/log/00000000000000000030.log: each by itself
action 52, start 2, disk0, sector 0 of topics/orders/log/00000000000000000030.log: garbage
