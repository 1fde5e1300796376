# plimsoll-sim tape 2
# mutant planted-groups-no-evidence
# P7 after step 22
# offset 0 of orders was DURABLE, and is lost after a start
end, then: damage
end, what: an old log
