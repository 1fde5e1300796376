# plimsoll-sim tape 2
# mutant reply-twice
# P14 after step 10
# line-1 gets a reply without a request
