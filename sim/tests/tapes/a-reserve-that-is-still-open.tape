# plimsoll-sim tape 2
# P11 after step 44
# the broker has filled the disk, and does not start: Some(Halted("no room during recovery: no space left for writing 53 bytes at 0; make room and start again"))
end, then: a small disk
end, round 2, messages: 151
end, round 2, actions meanwhile: 10
end, round 2.9, request: consume with an epoch
end, round 2.9, order of effects: 4
