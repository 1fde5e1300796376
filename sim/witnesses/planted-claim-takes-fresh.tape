# plimsoll-sim tape 2
# mutant planted-claim-takes-fresh
# P15 after step 31
# CLAIM @own work 9 1000 2000 is answered "MSG 0 first\nEND 1\n", and not "END 0"
end, then: a review
