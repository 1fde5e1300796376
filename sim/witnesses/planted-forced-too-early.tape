# plimsoll-sim tape 2
# mutant planted-forced-too-early
# P3 after step 29
# FORCE is answered, and the platter lacks a message
end, then: a review
