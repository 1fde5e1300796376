# plimsoll-sim tape 2
# mutant drop-force-dir-of-queues
# P15 after step 5
# a reply says that QueueExists(Stream) = {1} of orders is DURABLE, and the primary lacks it
action 10, request: work
