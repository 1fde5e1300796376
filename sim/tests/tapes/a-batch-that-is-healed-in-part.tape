# plimsoll-sim tape 2
# P20: a heal fetched only the beginning of a batch, and the store's file with the rest was not kept aside
plan, an object store: yes
plan, topic 0, compacts: yes
action 79, request: publish
action 79, client: kafka-2
action 79, messages: 4
action 79, bytes: 200
action 79, delay ms: 1500
action 79, key #2: abc
action 79, bytes #2: 30
action 79, key #4: abc
action 121, request: publish
action 121, messages: 4
action 121, key #2: 21
action 121, bytes #2: 30
action 121, key #3: 21
action 122, incident: damage after a deletion
action 125, incident: damage
action 125, a copy is left behind: yes
action 125, actions meanwhile: 60
action 125.51, request: transact
action 125, hits: 4
action 125, hit 3, the broker: is killed
action 125, hit 3, file: topics/orders/log
action 125, afterwards, repairs without copies: yes
