# plimsoll-sim tape 2
# mutant planted-downtime-is-made-up
# P27 after step 134
# no broker served from 1800000011101 to 1800000021107, and the runs are [(4, 1800000012000)]
end, then: a review
