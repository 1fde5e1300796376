# plimsoll-sim tape 2
# mutant drop-write-of-journal
# P15 after step 16
# a reply says that Done(Stream, 2) = {1} of orders is DURABLE, and the primary lacks it
action 2, request: publish with an id
action 2, delay ms: 100
action 10, request: work
