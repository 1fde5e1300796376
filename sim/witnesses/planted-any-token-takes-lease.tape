# plimsoll-sim tape 2
# mutant planted-any-token-takes-lease
# P15 after step 72
# CONFIRM @own spared 4 is answered "CONFIRMED 1\n", and not "ERR NOT_RESERVED"
end, then: a review
