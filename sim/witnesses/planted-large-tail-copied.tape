# plimsoll-sim tape 2
# mutant planted-large-tail-copied
# P11 after step 32
# the broker has filled the disk, and does not start: Some(Halted("no room during recovery: no space left for writing 60029 bytes at 0; make room and start again"))
end, then: a small disk
end, bytes: 60000
