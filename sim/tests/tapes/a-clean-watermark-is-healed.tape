# plimsoll-sim tape 2
# P10 after step 40
# topics/.commit/watermark.tmp is changed while topics/.commit is marked as clean
plan, lost-disk: yes
plan, directories: 2
plan, file system: btrfs
plan, space ahead: 512
plan, ballast bytes: 8192
plan, index stride: 150
plan, copy whole bytes: 0
plan, disk full retry ms: 50
plan, topics: 2
plan, topic 0, compacts: yes
action 14, incident: a producer goes on
action 14, client: 1
action 14, steps: 12
action 20, incident: kill
action 20, start 1, the recovery is audited: yes
action 20, start 1, effects until the first kill: 14
action 20, start 1, disk1: is lost
action 25, incident: io error
action 25, at: Read
action 25, after so many: 5
action 26, request: transact in Kafka
action 26, client: kafka-3
action 26, order of effects: 3
action 26, pause: PrimaryOnly
action 28, incident: a producer goes on
action 28, client: 1
action 28, steps: 4
