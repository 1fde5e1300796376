# plimsoll-sim tape 2
# P1 after step 17
# Log(2, Commit { group: Members, next: 0, member: Some(Membership { generation: Generation { number: 1, leader: "" }, id: "kafka-1-13", has_epoch: true }) }) is refused without a cause: NoTopic
plan, topics: 2
plan, topic 0, partitions: 2
action 107, incident: members go on
action 123, request: look at commits
action 123, group: Members
action 127, request: consume with an epoch
action 127, step: consume
action 132, request: consume with an epoch
action 132, step: consume
action 132, commits: yes
action 132, pause: Effects(0)
action 134, request: delete a topic
