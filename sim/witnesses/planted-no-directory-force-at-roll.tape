# plimsoll-sim tape 2
# mutant planted-no-directory-force-at-roll
# P15 after step 17
# a reply says that Done(ByKey, 2) = {1} of orders is DURABLE, and the primary lacks it
action 13, request: work on jobs
action 13, queue: ByKey
