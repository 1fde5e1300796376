# plimsoll-sim tape 2
# mutant planted-verify-like-a-start
# P7 after step 22
# verify does not find a flipped bit in topics/orders/log/00000000000000000000.log
plan, check before ready: 1
plan, topic 0, roll ms: 30
action 11, request: publish
action 11, bytes: 200
end, the tools are audited: yes
