# plimsoll-sim tape 2
# mutant planted-greedy-client-stays
# P13 after step 24
# 801040 bytes wait for clients, with a memory of 1048576
end, then: slow readers
