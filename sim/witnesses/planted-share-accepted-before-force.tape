# plimsoll-sim tape 2
# mutant planted-share-accepted-before-force
# P15 after step 9
# a reply says that Done(Shared, 0) = {1} of orders is DURABLE, and the primary lacks it
action 7, request: share
action 19, request: share
action 66, request: publish
action 70, request: share
