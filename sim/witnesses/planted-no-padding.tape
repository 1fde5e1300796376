# plimsoll-sim tape 2
# mutant planted-no-padding
# P8 after step 47
# nothing is damaged, and a start fails: Halted("topic own/work: below-watermark")
plan, file system: posix-torn
end, then: a review
end, disk0, dirty sectors of topics/own/queues/work/log/00000000000000000000.log: each by itself
end, disk0, sector 0 of topics/own/queues/work/log/00000000000000000000.log: zero
