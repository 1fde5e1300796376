# plimsoll-sim tape 2
# P22: a broker that had left its pair could not read .settings, and never made its copy
plan, an object store: yes
action 3, incident: a pair
action 71, incident: damage
action 71, hit 1, file: topics/.settings
action 71, hit 1, deed: is unreadable
