# plimsoll-sim tape 2
# mutant planted-kafka-session-forgets-nothing
# P14 after step 10
# [Log(1, Read { from: 0, max: 1000, reader: Follower { leader: 0 } })] is answered {"error":0,"session":1337729216,"throttle":0,"topics":[{"name":"orders","partitions":[{"aborted":[],"end":1,"error":0,"index":0,"records":"\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000:\u0000\u0000\u0000\u0000\u0002$@<\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0000\u0001£\u0018\\P\u0002\u0000\u0000\u0001£\u0018\\P\u0002ÿÿÿÿÿÿÿÿÿÿÿÿÿÿ\u0000\u0000\u0000\u0001\u0010\u0000\u0000\u0000\u0001\u00040.\u0000","replica":-1,"stable":1,"start":0}]}]}
plan, topic 0, partitions: 2
action 1, request: publish
action 6, incident: backup
action 6.12, request: follow the leader
action 6.12, partition: 1
action 6.13, request: poll
action 6.13, session: continues
action 6.17, request: follow the leader
action 6.17, partition: 1
action 6.17, session: continues
