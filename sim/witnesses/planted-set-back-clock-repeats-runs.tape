# plimsoll-sim tape 2
# mutant planted-set-back-clock-repeats-runs
# P27 after step 118
# the clock was set back by 3 s, and the runs are [(0, 1800000005000), (1, 1800000009000), (2, 1800000010000), (3, 1800000011000), (4, 1800000010000), (5, 1800000011000), (6, 1800000012000)]
end, then: a review
