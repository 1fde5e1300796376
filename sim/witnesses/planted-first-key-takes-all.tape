# plimsoll-sim tape 2
# mutant planted-first-key-takes-all
# P29 after step 89
# key c waits while ['a', 'a', 'a'] have turns
action 5, incident: keys take turns
action 5.5, key: 'c'
