# plimsoll-sim tape 2
# mutant planted-waiting-runs-are-forgotten
# P27 after step 112
# RESERVE @watched work 9 0 2000 is answered "MSG 0 x\nMSG 1 x\nMSG 2 x\nEND 3\n", and not "MSG 0 x\nEND 1"
end, then: a review
