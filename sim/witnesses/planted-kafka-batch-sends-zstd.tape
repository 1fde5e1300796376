# plimsoll-sim tape 2
# mutant planted-kafka-batch-sends-zstd
# P14 after step 15
# [Log(0, Read { from: 0, max: 1000, reader: Follower { leader: 0 } })] is answered {"error":0,"session":0,"throttle":0,"topics":[{"name":"orders","partitions":[{"aborted":[],"end":2,"error":0,"index":0,"records":"\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000C\u0000\u0000\u0000\u0000\u0002R¿¹©\u0000\u0004\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000-üúZôÊ\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0001(µ/ý\u00008I\u0000\u0000\u0010\u0000\u0000\u0000\u0001\u00040.\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0001\u0000\u0000\u0000:\u0000\u0000\u0000\u0000\u0002ëãÌ\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0001£\u0018\\P\u0004\u0000\u0000\u0001£\u0018\\P\u0004ÿÿÿÿÿÿÿÿÿÿÿÿÿÿ\u0000\u0000\u0000\u0001\u0010\u0000\u0000\u0000\u0001\u00041.\u0000","stable":2,"start":0}]}]}
action 38, request: poll
action 39, request: consume a partition
action 40, request: produce in sequence
action 51, request: follow the leader
action 63, request: follow the leader
action 74, request: produce in sequence
action 74, codec: zstd
action 76, incident: backup
action 76.1, request: publish
action 76.2, request: work on jobs
action 76.3, request: follow the leader
