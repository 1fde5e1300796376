# plimsoll-sim tape 2
# mutant planted-limited-key-holds-others
# P29 after step 38
# the keys {'b'} may run, and a worker gets no job
action 7, incident: keys take turns
action 7, limits of a key: (0, 2)
action 7, partitions: 2
action 7.2, key: 'b'
