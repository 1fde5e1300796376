# plimsoll-sim tape 2
# The checker demanded a heal of a file that no copy had
plan, an object store: yes
plan, thresholds divided by: 1
plan, topic 0, compacts: yes
plan, topic 0, roll ms: 30
action 7, incident: damage
action 7, actions meanwhile: 20
action 7.3, request: publish
action 7.3, key: 21
action 7.3, tombstone: yes
action 7, hit 1, the broker: loses power
action 7, hit 1, file: topics/orders/producers
action 7, hit 1, deed: is unreadable
