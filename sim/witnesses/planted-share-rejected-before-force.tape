# plimsoll-sim tape 2
# mutant planted-share-rejected-before-force
# P15 after step 10
# a reply says that Reject { offset: 0 } of orders is DURABLE, and the primary lacks it
action 14, request: publish
action 109, request: share
action 109, step: configure
action 113, request: share
action 129, request: share
action 142, request: share
action 142, result: reject
action 142, wait ms: 0
