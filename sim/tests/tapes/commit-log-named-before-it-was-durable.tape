# plimsoll-sim tape 2
# P8: a start named the commit log in plimsoll.toml while the end of its creation was only in the page cache
plan, topics: 2
action 1, request: share
action 7, incident: a read during a commit
action 9, request: publish
action 9, client: kafka-2
action 9, topic: 1
action 9, codec: zstd
action 9, more messages: 2
action 9, delay ms #3: 100
action 9, pause: WithoutForces
action 11, incident: kill
action 11, at a later effect: yes
action 11, after so many: 5
action 12, request: work on jobs
action 11, start 1, interrupted: Some(PowerLoss)
action 11, start 1, after so many: 3
action 11, start 1, disk0, dirty sectors of topics/.commit/watermark: each by itself
action 11, start 1, disk0, sector 0 of topics/.commit/watermark: old
