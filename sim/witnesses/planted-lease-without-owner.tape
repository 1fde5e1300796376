# plimsoll-sim tape 2
# mutant planted-lease-without-owner
# P15 after step 32
# CONFIRM @own work 0 is answered "CONFIRMED 1\n", and not "ERR NOT_RESERVED"
end, then: a review
