# plimsoll-sim tape 2
# mutant planted-key-token-not-spent
# P29 after step 19
# key a has 3 deliveries in a period, and 2 may
action 7, incident: keys take turns
action 7, limits of a key: (0, 2)
