# plimsoll-sim tape 2
# mutant planted-no-byte-search
# P7 after step 22
# offset 1 of orders was DURABLE, and is lost after a start
end, then: damage
end, what: all but the log is old
