# plimsoll-sim tape 2
# A start went on after four failed reads of the history, and transactional producers were fenced
plan, directories: 2
plan, topic 0, partitions: 2
action 42, request: work
action 45, incident: a read during a commit
action 55, request: work on jobs
action 55, client: topics-1
action 57, incident: kill
action 58, incident: kill
action 156, incident: power loss
action 156, start 1, interrupted: Some(IoError)
action 156, start 1, at: Read
action 156, start 1, after so many: 5
action 156, start 1, the next read fails too: yes
action 156, start 1, again, the next read fails too: yes
action 156, start 1, again, again, the next read fails too: yes
action 166, request: transact in Kafka
