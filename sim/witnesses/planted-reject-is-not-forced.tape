# plimsoll-sim tape 2
# mutant planted-reject-is-not-forced
# P15 after step 8
# a reply says that Reject { offset: 0 } of orders is DURABLE, and the primary lacks it
action 154, request: work on jobs
action 156, request: publish with an id
action 172, request: work on jobs
action 172, step: reject
action 187, request: work on jobs
action 187, step: reject
