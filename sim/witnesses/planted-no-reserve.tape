# plimsoll-sim tape 2
# mutant planted-no-reserve
# P11 after step 38
# the broker has filled the disk, and does not start: Some(Halted("no room during recovery: no space left for writing 53 bytes at 0; make room and start again"))
end, then: a small disk
end, bytes: 60000
