# plimsoll-sim tape 2
# mutant flip-byte-of-delivery
# P2 after step 10
# batch 0 lacks its first messages
action 2, request: publish with an id
action 2, messages: 4
