# plimsoll-sim tape 2
# mutant drop-cut
# P15 after step 32
# a reply says that Done(Shared, 1) = {1} of orders is DURABLE, and the primary lacks it
plan, copy whole bytes: 0
action 18, request: share
action 19, request: publish
action 19, client: kafka-1
action 19, messages: 4
action 19, codec: zstd
action 19, more messages: 1
action 19, delay ms: 100
action 47, request: publish
action 51, request: publish
action 51, messages: 4
action 51, delay ms #3: 100
action 52, request: share
action 63, incident: kill
