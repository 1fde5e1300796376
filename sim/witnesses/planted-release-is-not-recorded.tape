# plimsoll-sim tape 2
# mutant planted-release-is-not-recorded
# P15 after step 101
# RESERVE @own limited 9 400 1000 is answered "MSG 7 limited\nEND 1\n", and not "MSG 6 limited\nEND 1"
end, then: a review
