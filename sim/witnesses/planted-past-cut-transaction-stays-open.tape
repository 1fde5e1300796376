# plimsoll-sim tape 2
# mutant planted-past-cut-transaction-stays-open
# P24 after step 14
# orders is stable up to 1, and not 2 to 18446744073709551615
action 1, incident: a producer goes on
action 2, incident: a producer goes on
action 3, request: purge
action 3, offset: end
