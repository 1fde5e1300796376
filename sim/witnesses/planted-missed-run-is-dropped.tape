# plimsoll-sim tape 2
# mutant planted-missed-run-is-dropped
# P27 after step 134
# no broker served from 1800000011101 to 1800000021107, and the runs are []
end, then: a review
