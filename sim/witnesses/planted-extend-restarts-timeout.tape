# plimsoll-sim tape 2
# mutant planted-extend-restarts-timeout
# P15 after step 53
# CONFIRM @own late 2 is answered "CONFIRMED 1\n", and not "ERR NOT_RESERVED"
end, then: a review
