# plimsoll-sim tape 2
# mutant planted-no-topics-force
# P14 after step 14
# [Topic(0, Create)] is answered ERR BAD_REQUEST there is a topic orders#1, and a partition of orders needs this name; nothing was changed; export what you need of it and delete it (DELETE @orders%231), or choose another name
plan, topic 0, partitions: 3
beginning, start 1, interrupted: Some(IoError)
beginning, start 1, at a tender spot: yes
beginning, start 1, spot: (ForceDir, topics)
beginning, start 1, after so many: 2
