# plimsoll-sim tape 1
# mutant planted-greedy-client-stays
# P13 after step 311
# 77234 bytes wait for 2 clients; with this budget the bound is 65536
plan, requests under way: 16
plan, payload bytes: 3000
plan, memory: 262144
client 0, action 54: publishes several at once
client 0, action 54, how many: 30
client 0, action 54, message 3, size: the limit
client 0, action 58: reads
client 0, action 59: fetches and waits
