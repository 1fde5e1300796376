# plimsoll-sim tape 2
# mutant planted-past-default-level-is-durable
# P18 after step 8
# a reply says that offset 0 of orders is REPLICATED, and too few copies have it
plan, an object store: yes
plan, the default levels: yes
