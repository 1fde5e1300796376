# plimsoll-sim tape 2
# mutant planted-past-ack-refused-beside-ballast
# P11 after step 10
# Log(0, Commit { group: Ordered, next: 1, member: None }) is refused without a cause: DiskFull
plan, ballast bytes: 8192
plan, topic 0, partitions: 2
action 1, request: publish
action 2, request: consume in order
action 2, client: topics-1
action 3, incident: full disk
action 4, request: consume in order
action 4, client: topics-1
