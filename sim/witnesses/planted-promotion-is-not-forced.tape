# plimsoll-sim tape 2
# mutant planted-promotion-is-not-forced
# P15 after step 67
# RESERVE @own late 9 0 1000 is answered "END 0\n", and not "MSG 3 later"
plan, journal bytes: 4096
plan, space ahead: 512
end, then: a review
end, disk0, dirty sectors of topics/own/queues/late/log/00000000000000000000.log: all old
