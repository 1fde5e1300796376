# plimsoll-sim tape 2
# mutant planted-streams-ignore-priorities
# P28 after step 27
# job Some("2-0-1") is ready, and a worker gets "*2\r\n*2\r\n$9\r\nranked8#0\r\n*1\r\n*2\r\n$3\r\n3-1\r\n*4\r\n$5\r\nvalue\r\n$5\r\n0-2-0\r\n$14\r\nplimsoll-delay\r\n$1\r\n0\r\n*2\r\n$9\r\nranked8#2\r\n*1\r\n*2\r\n$3\r\n0-1\r\n*4\r\n$5\r\nvalue\r\n$5\r\n2-0-1\r\n$14\r\nplimsoll-delay\r\n$1\r\n0\r\n"
action 226, incident: jobs have priorities
action 226.0, priority #2: 2
action 226.0, then: fail
action 226.4, pause ms: 350
action 226.4, protocol: redis
