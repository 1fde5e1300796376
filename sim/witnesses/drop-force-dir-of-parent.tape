# plimsoll-sim tape 2
# mutant drop-force-dir-of-parent
# P3 after step 4
# Create is answered, and orders has 0 logs
