# plimsoll-sim tape 2
# mutant planted-claim-forgets-expired
# P6 after step 33
# CLAIM @own work 9 1000 2000 is answered "END 0\n", and not "MSG 0 first"
end, then: a review
