# plimsoll-sim tape 2
# The force of a deletion fails. A start takes the name of partition 0 away once more, and the power fails meanwhile.
plan, topic 0, partitions: 2
action 150, incident: io error
action 150, at: ForceDir
action 156, request: delete a topic
action 156, start 1, interrupted: Some(IoError)
action 156, start 2, interrupted: Some(Kill)
action 156, start 2, at a rare effect: yes
action 156, start 2, at: RemoveDir
action 156, start 3, the power fails first: yes
action 156, start 3, disk0, rename of topics/orders to orders.tmp: lost
