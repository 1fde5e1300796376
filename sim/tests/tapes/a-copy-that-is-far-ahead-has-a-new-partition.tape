# plimsoll-sim tape 2
# The start fetched it, with one part of a transaction
plan, directories: 2
plan, an object store: yes
plan, topic 0, partitions: 2
action 2, request: transact
action 23, incident: broken copy
action 23, how: hangs
action 61, request: grow a topic
action 69, request: transact
action 69, partition: 2
action 78, incident: stop
action 78, start 1, disk0: is lost
