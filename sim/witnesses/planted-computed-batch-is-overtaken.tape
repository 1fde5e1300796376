# plimsoll-sim tape 2
# mutant planted-computed-batch-is-overtaken
# P16 after step 10
# Log(0, Publish { batch: 2, keep: None, by_key: false }) is refused without a cause: OutOfOrder
plan, topic 0, partitions: 2
plan, topic 0, other threads compute: yes
action 14, request: publish
action 21, request: publish with an id
action 40, request: produce in sequence
action 42, request: produce in sequence
action 48, request: produce in sequence
