# plimsoll-sim tape 2
# P20: damage to the key of the checksum and to a feature looked like a newer version, and was not healed
plan, an object store: yes
plan, topic 0, compacts: yes
plan, topic 0, roll ms: 30
action 15, incident: damage
action 15, actions meanwhile: 5
action 15.3, request: publish
action 15.3, messages: 4
action 15.3, key #3: 21
action 15.4, request: publish
action 15.4, client: kafka-2
action 15.4, codec: snappy
action 15.4, more messages: 2
action 15.4, key #3: 21
action 15, hits: 2
action 15, hit 1, file: plimsoll.toml
action 15, hit 1, deed: has a flipped bit
action 15, hit 1, percent into it: 30
action 15, hit 2, the broker: loses power
action 15, hit 2, file: plimsoll.toml
action 15, hit 2, deed: has a flipped bit
action 15, hit 2, percent into it: 69
