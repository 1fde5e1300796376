# plimsoll-sim tape 2
# mutant refuse-what-is-stored
# P11 after step 10
# Log(0, Publish { batch: 0, keep: None, by_key: false }) is refused without a cause: DiskFull
action 38, request: share
action 39, request: set a config
action 40, request: work on jobs
action 45, request: work on jobs
action 45, client: topics-2
action 47, request: publish
