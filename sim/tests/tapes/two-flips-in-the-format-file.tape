# plimsoll-sim tape 2
# The start took the file for that of a newer version
plan, directories: 3
action 13, incident: damage
action 13, hits: 2
action 13, hit 1, file: plimsoll.toml
action 13, hit 1, deed: has a flipped bit
action 13, hit 1, percent into it: 54
action 13, hit 2, file: plimsoll.toml
action 13, hit 2, deed: has a flipped bit
action 13, hit 2, percent into it: 99
action 13, hit 2, mask: 2
action 13, afterwards, the broker: loses power
