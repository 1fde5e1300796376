# plimsoll-sim tape 2
# P18: a stop during the first compressed batch gave up healthy copies
plan, directories: 3
action 1, request: publish
action 1, client: kafka-3
action 1, codec: gzip
action 1, pause: PrimaryOnly
action 14, incident: stop
