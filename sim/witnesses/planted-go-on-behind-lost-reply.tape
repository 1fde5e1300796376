# plimsoll-sim tape 2
# mutant planted-go-on-behind-lost-reply
# P6 after step 37
# FETCH @own readers 1 0 is answered "MSG 1 second\nEND 1\n", and not "MSG 0 first"
end, then: a review
