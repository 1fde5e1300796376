# plimsoll-sim tape 2
# mutant planted-token-wakes-nobody
# P26 after step 89
# RESERVE @own limited 9 400 1000 is answered "END 0\n", and not "MSG 6 limited\nEND 1"
end, then: a review
