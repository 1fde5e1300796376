# plimsoll-sim tape 2
# mutant planted-hung-job-comes-again
# P15 after step 73
# RESERVE @own spared 1 0 500 is answered "MSG 4 hangs\nEND 1\n", and not "END 0"
end, then: a review
