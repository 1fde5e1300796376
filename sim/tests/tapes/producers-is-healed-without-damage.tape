# plimsoll-sim tape 2
# The checker allowed the abort of an open transaction only after damage
plan, line: yes
plan, redis: yes
plan, kafka: yes
plan, partitions: yes
plan, compaction: yes
plan, dedup: yes
plan, purge: yes
plan, deletion: yes
plan, copies: yes
plan, takeover: yes
plan, backup: yes
plan, repair: yes
plan, sessions: yes
plan, kafka-txns: yes
plan, kill: yes
plan, stop: yes
plan, full-disk: yes
plan, clock: yes
plan, broken-copy: yes
plan, missing-disk: yes
plan, lost-disk: yes
plan, damage: yes
plan, directories: 3
plan, fragile starts: yes
plan, favourite action: 13
plan, actions: 200
plan, commit log bytes: 6000
plan, space ahead: 512
plan, ballast bytes: 8192
plan, recent bytes: 0
plan, fetch bytes: 300
plan, index stride: 150
plan, check before ready: 1
plan, thresholds divided by: 1
plan, idle anchor ms: 5000
plan, disk full retry ms: 50
plan, copy timeout ms: 5000
plan, replicated wait ms: 0
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 20
action 1, request: poll
action 1, client: kafka-2
action 1, offset: end
action 1, wait ms: 3
action 1, session: continues
action 1, order of effects: 2
action 1, pause: PrimaryOnly
action 2, request: purge
action 2, offset: near the end
action 2, order of effects: 3
action 2, pause: Effects(1)
action 3, request: poll
action 3, client: kafka-3
action 3, offset: end
action 3, session: continues
action 3, pause: Effects(1)
action 4, request: publish
action 4, key: abc
action 4, bytes: 200
action 4, unforced: Some(Accepted)
action 4, order of effects: 4
action 4, pause: OneIsLate
action 5, incident: takeover
action 6, request: produce in sequence
action 6, order of effects: 3
action 6, pause: Effects(1)
action 7, request: produce in sequence
action 7, all partitions: yes
action 7, bytes: 30
action 7, order of effects: 1
action 7, pause: WithoutForces
action 8, request: transact in Kafka
action 8, order of effects: 4
action 8, pause: PrimaryOnly
action 9, request: produce in sequence
action 9, client: kafka-3
action 9, pause: Effects(5)
action 10, request: follow the leader
action 10, client: kafka-2
action 10, order of effects: 1
action 11, incident: a producer goes on
action 11, steps: 12
action 11, key: abc
action 11, bytes: 30
action 11, key #2: abc
action 11, key #3: 21
action 11, bytes #3: 30
action 11, key #5: 21
action 11, tombstone #4: yes
action 11, key #6: abc
action 11, step #7: commit
action 11, key #7: 21
action 11, producer #10: gives up
action 11, key #8: foobar
action 11, bytes #7: 200
action 11, messages #9: 4
action 11, key #9: foobar
action 11, key #10: abc
action 11, key #11: rare
action 11, bytes #10: 30
action 11, bytes #11: 30
action 11, producer #14: gives up
action 11, messages #10: 2
action 11, key #13: foobar
action 11, bytes #12: 30
action 12, request: publish
action 12, client: redis-2
action 12, key: rare
action 12, order of effects: 2
action 13, request: poll
action 13, offset: near the end
action 13, wait ms: 3
action 13, uncommitted: yes
action 13, session: continues
action 13, order of effects: 2
action 14, request: poll
action 14, client: kafka-3
action 14, uncommitted: yes
action 14, session: continues
action 14, pause: PrimaryOnly
action 15, request: transact in Kafka
action 15, client: kafka-3
action 15, takes any id: yes
action 15, id: kafka-2
action 15, pause: Milliseconds(4)
action 16, request: produce in sequence
action 16, client: kafka-2
action 16, order of effects: 2
action 17, request: purge
action 17, client: line-2
action 17, order of effects: 2
action 17, pause: Effects(2)
action 18, request: publish with an id
action 18, client: topics-1
action 18, repeats: Some(1)
action 19, request: delete a topic
action 19, order of effects: 1
action 19, pause: WithoutForces
action 20, request: follow the leader
action 21, request: publish with an id
action 22, request: transact in Kafka
action 22, client: kafka-2
action 22, takes any id: yes
action 22, timeout ms: 3000
action 22, order of effects: 4
action 22, pause: Effects(1)
action 23, request: publish with an id
action 23, client: topics-1
action 24, request: publish
action 25, request: publish with an id
action 26, request: publish
action 26, client: redis-1
action 27, request: transact in Kafka
action 27, client: kafka-3
action 28, request: publish
action 29, request: transact in Kafka
action 29, step: commit
action 29, order of effects: 3
action 29, pause: Effects(0)
action 30, request: produce in sequence
action 30, all partitions: yes
action 31, request: publish
action 31, client: kafka-3
action 32, request: transact in Kafka
action 32, client: kafka-2
action 33, request: read
action 33, client: topics-1
action 34, request: publish
action 34, client: topics-2
action 35, request: set a record rule
action 36, request: publish with an id
action 36, client: line-2
action 37, request: follow the leader
action 37, client: kafka-3
action 38, request: poll
action 39, request: read
action 39, client: redis-1
action 40, incident: kill
action 40, at a later effect: yes
action 40, at a tender spot: yes
action 40, spot: (ForceDir, /orders)
action 41, request: set a record rule
action 41, client: kafka-2
action 42, request: publish with an id
action 42, client: topics-1
action 43, request: publish
action 43, client: topics-2
action 44, request: transact in Kafka
action 44, client: kafka-3
action 45, request: publish
action 46, incident: backup
action 46, actions meanwhile: 0
action 47, request: transact in Kafka
action 47, client: kafka-2
action 47, key: abc
action 47, bytes: 200
action 47, order of effects: 3
action 48, request: transact in Kafka
action 48, order of effects: 2
action 49, request: publish
action 49, client: topics-1
action 49, key: abc
action 49, tombstone: yes
action 49, unforced: Some(Accepted)
action 49, order of effects: 4
action 49, pause: Effects(1)
action 50, request: transact in Kafka
action 50, client: kafka-3
action 50, key: abc
action 50, tombstone: yes
action 50, order of effects: 4
action 51, request: produce in sequence
action 51, all partitions: yes
action 51, order of effects: 4
action 51, pause: PrimaryOnly
action 52, request: set a config
action 52, order of effects: 1
action 52, pause: Effects(0)
action 53, request: transact in Kafka
action 53, timeout ms: 3000
action 53, order of effects: 4
action 40, write in progress to topics/orders/watermark at 0: 24 bytes done
action 40, start 1, disk0: is lost
action 54, request: publish
action 54, client: topics-1
action 54, key: foobar
action 54, tombstone: yes
action 54, replicated: yes
action 54, order of effects: 2
action 55, incident: kill
action 55, at a later effect: yes
action 55, after so many: 5
action 56, request: transact in Kafka
action 56, client: kafka-2
action 56, pause: Effects(2)
action 57, request: produce in sequence
action 57, order of effects: 2
action 57, pause: OneIsLate
action 57, effects before it: 2
action 55, start 1, disk2: is lost
action 55, start 1, at one of the rarest effects: Some(Kill)
action 55, start 1, after so many: 1
action 58, request: publish with an id
action 58, client: topics-1
action 58, repeats: Some(1)
action 59, request: produce in sequence
action 59, order of effects: 1
action 60, request: set a record rule
action 61, request: publish
action 61, key: foobar
action 61, bytes: 30
action 61, replicated: yes
action 61, order of effects: 2
action 62, request: poll
action 62, most: 3
action 62, session: continues
action 62, order of effects: 3
action 62, pause: OneIsLate
action 62, effects before it: 8
action 63, request: transact in Kafka
action 63, order of effects: 4
action 63, pause: PrimaryOnly
action 64, request: produce in sequence
action 64, client: kafka-3
action 64, mishap: resends
action 64, messages: 4
action 64, key: 21
action 64, key #2: abc
action 64, bytes #2: 200
action 64, key #3: foobar
action 64, bytes #3: 200
action 64, order of effects: 1
action 64, pause: Effects(1)
action 65, request: poll
action 65, wait ms: 3
action 65, session: continues
action 65, order of effects: 1
action 65, pause: OneIsLate
action 65, effects before it: 7
action 66, request: publish
action 66, messages: 2
action 66, key: 21
action 66, tombstone: yes
action 66, key #2: abc
action 66, unforced: Some(Written)
action 66, order of effects: 4
action 66, pause: Effects(5)
action 67, request: produce in sequence
action 67, bytes: 200
action 67, pause: Effects(5)
action 68, request: publish with an id
action 68, client: topics-1
action 68, repeats: Some(1)
action 69, request: publish
action 69, client: redis-1
action 69, bytes: 30
action 70, request: publish
action 70, client: redis-1
action 70, key: 21
action 70, order of effects: 2
action 71, request: transact in Kafka
action 71, bytes: 200
action 72, request: follow the leader
action 72, order of effects: 3
action 73, request: transact in Kafka
action 73, client: kafka-2
action 73, order of effects: 3
action 74, request: purge
action 74, client: kafka-1
action 74, offset: near the end
action 74, order of effects: 4
action 75, request: produce in sequence
action 75, mishap: resends
action 75, messages: 2
action 75, key: abc
action 75, bytes: 30
action 75, order of effects: 1
action 75, pause: Effects(2)
action 76, request: produce in sequence
action 76, client: kafka-2
action 76, key: abc
action 76, bytes: 200
action 76, order of effects: 4
action 77, incident: a producer goes on
action 77, producer: gives up
action 78, request: produce in sequence
action 78, client: kafka-2
action 78, bytes: 30
action 78, order of effects: 3
action 78, pause: PrimaryOnly
action 79, request: transact in Kafka
action 79, messages: 4
action 79, bytes: 200
action 79, key #2: 21
action 79, key #3: abc
action 79, tombstone #2: yes
action 79, key #4: abc
action 79, order of effects: 2
action 80, request: purge
action 80, client: topics-2
action 80, offset: end
action 80, order of effects: 3
action 80, pause: Milliseconds(4)
action 81, request: produce in sequence
action 81, client: kafka-2
action 81, mishap: resends
action 81, messages: 2
action 81, key: 21
action 81, bytes: 30
action 81, key #2: abc
action 81, bytes #2: 200
action 81, pause: Milliseconds(60)
action 82, request: transact in Kafka
action 82, order of effects: 4
action 82, pause: Effects(0)
action 83, request: purge
action 83, client: topics-2
action 83, order of effects: 2
action 83, pause: Effects(0)
action 84, request: read
action 84, client: redis-2
action 84, offset: near the end
action 84, wait ms: 3
action 84, pause: PrimaryOnly
action 85, incident: broken copy
action 85, copy: 1
action 86, request: transact in Kafka
action 86, order of effects: 3
action 86, pause: Effects(0)
action 87, request: grow a topic
action 87, client: topics-1
action 88, incident: a producer goes on
action 88, client: 2
action 88, steps: 12
action 88, step: commit
action 88, key: abc
action 88, bytes: 30
action 88, step #3: abort
action 88, key #2: abc
action 88, tombstone #2: yes
action 88, step #5: commit
action 88, key #3: abc
action 88, step #7: abort
action 88, step #9: commit
action 88, key #5: foobar
action 88, bytes #4: 30
action 88, key #6: abc
action 88, tombstone #5: yes
action 89, request: read
action 89, client: topics-1
action 89, most: 1
action 89, offset: near the end
action 89, wait ms: 3
action 89, order of effects: 4
action 89, pause: Effects(0)
action 90, request: poll
action 90, session: continues
action 90, order of effects: 1
action 90, pause: Effects(2)
action 91, request: transact in Kafka
action 91, client: kafka-2
action 91, order of effects: 4
action 91, pause: Milliseconds(4)
action 92, request: publish with an id
action 92, client: topics-2
action 92, key: foobar
action 92, tombstone: yes
action 92, order of effects: 3
action 92, pause: Effects(0)
action 93, request: publish
action 93, messages: 2
action 93, key: 21
action 93, bytes #2: 200
action 93, replicated: yes
action 93, order of effects: 4
action 93, pause: PrimaryOnly
action 94, request: transact in Kafka
action 94, messages: 4
action 94, key: rare
action 94, bytes: 30
action 94, key #2: foobar
action 94, tombstone #2: yes
action 94, key #3: rare
action 94, bytes #2: 200
action 94, key #4: abc
action 95, request: transact in Kafka
action 95, client: kafka-2
action 95, timeout ms: 3000
action 95, order of effects: 4
action 95, pause: OneIsLate
action 95, effects before it: 10
action 96, request: produce in sequence
action 96, all partitions: yes
action 96, messages: 4
action 96, key: rare
action 96, tombstone: yes
action 96, key #2: foobar
action 96, bytes: 200
action 96, key #3: abc
action 96, key #4: abc
action 96, bytes #3: 30
action 96, order of effects: 4
action 96, pause: Milliseconds(4)
action 97, request: transact in Kafka
action 97, step: commit
action 97, order of effects: 4
action 97, pause: OneIsLate
action 97, effects before it: 11
action 98, request: produce in sequence
action 98, client: kafka-2
action 98, all partitions: yes
action 98, mishap: resends
action 98, key: abc
action 98, tombstone: yes
action 98, order of effects: 2
action 98, pause: Milliseconds(60)
action 99, request: transact in Kafka
action 99, order of effects: 2
action 99, pause: Effects(0)
action 100, request: follow the leader
action 100, session: continues
action 100, order of effects: 1
action 101, request: publish with an id
action 101, client: topics-1
action 101, text: yes
action 102, request: set a record rule
action 103, request: read
action 103, most: 1
action 103, offset: near the end
action 103, order of effects: 1
action 103, pause: PrimaryOnly
action 104, request: follow the leader
action 105, request: produce in sequence
action 105, client: kafka-3
action 105, mishap: resends
action 106, request: transact in Kafka
action 106, client: kafka-2
action 106, messages: 2
action 106, key: 21
action 106, bytes: 30
action 106, bytes #2: 30
action 106, order of effects: 4
action 106, pause: Effects(0)
action 107, request: transact in Kafka
action 107, order of effects: 4
action 107, pause: PrimaryOnly
action 108, request: transact in Kafka
action 108, client: kafka-3
action 108, step: commit
action 108, order of effects: 3
action 109, request: purge
action 109, client: topics-2
action 109, offset: end
action 109, pause: PrimaryOnly
action 110, request: read
action 110, client: topics-1
action 110, offset: end
action 111, request: purge
action 111, client: redis-2
action 111, pause: Effects(2)
action 112, incident: takeover after a deletion
action 112, write in progress to topics/orders/log/00000000000000000056.log at 0: 495 bytes done
action 113, request: poll
action 113, client: kafka-2
action 113, offset: end
action 113, session: continues
action 113, order of effects: 4
action 113, pause: Effects(0)
action 114, request: publish
action 114, client: line-2
action 114, messages: 2
action 114, key: 21
action 114, tombstone: yes
action 114, key #2: abc
action 114, order of effects: 1
action 114, pause: OneIsLate
action 115, request: transact in Kafka
action 115, client: kafka-3
action 115, timeout ms: 3000
action 115, order of effects: 2
action 115, pause: Milliseconds(4)
action 116, request: purge
action 116, client: kafka-3
action 116, offset: middle
action 116, pause: Effects(1)
action 117, request: transact in Kafka
action 117, key: rare
action 117, bytes: 200
action 117, order of effects: 4
action 117, pause: PrimaryOnly
action 118, request: produce in sequence
action 118, client: kafka-2
action 118, restarts: yes
action 118, order of effects: 4
action 119, request: poll
action 119, offset: middle
action 119, uncommitted: yes
action 119, session: continues
action 119, order of effects: 1
action 120, request: publish
action 120, client: topics-1
action 120, key: abc
action 120, bytes: 30
action 120, unforced: Some(Written)
action 120, order of effects: 2
action 120, pause: Effects(2)
action 121, request: purge
action 121, order of effects: 1
action 122, request: publish
action 122, client: kafka-3
action 122, messages: 4
action 122, key: abc
action 122, key #2: abc
action 122, bytes #3: 30
action 122, key #4: abc
action 122, replicated: yes
action 122, order of effects: 2
action 123, request: poll
action 123, offset: middle
action 123, wait ms: 3
action 123, session: continues
action 123, order of effects: 1
action 123, pause: Milliseconds(4)
action 124, request: produce in sequence
action 124, client: kafka-3
action 124, all partitions: yes
action 124, messages: 4
action 124, bytes: 30
action 124, bytes #2: 200
action 124, key #3: 21
action 124, key #4: abc
action 124, order of effects: 1
action 124, pause: Milliseconds(4)
action 125, request: poll
action 125, offset: middle
action 125, wait ms: 3
action 125, session: continues
action 125, order of effects: 1
action 126, incident: a late batch
action 126, timeout ms #2: 3000
action 126, key: abc
action 126, bytes: 200
action 126, key #2: abc
action 126, tombstone #2: yes
action 127, request: transact in Kafka
action 127, bytes: 30
action 127, order of effects: 1
action 128, request: transact in Kafka
action 128, step: abort
action 128, order of effects: 4
action 129, request: delete a queue
action 129, client: topics-2
action 130, incident: a producer goes on
action 130, client: 2
action 131, request: poll
action 131, offset: end
action 131, session: continues
action 131, pause: PrimaryOnly
action 132, request: publish with an id
action 132, client: topics-1
action 132, repeats: Some(1)
action 133, request: produce in sequence
action 133, all partitions: yes
action 133, mishap: lost batch
action 133, messages: 4
action 133, key: 21
action 133, bytes: 200
action 133, key #2: abc
action 133, bytes #2: 200
action 133, bytes #3: 30
action 133, order of effects: 3
action 133, pause: Effects(0)
action 134, request: transact in Kafka
action 134, messages: 2
action 134, key: abc
action 134, key #2: rare
action 134, bytes #2: 30
action 134, order of effects: 3
action 135, request: publish with an id
action 135, client: line-2
action 135, repeats: Some(5)
action 136, request: set a record rule
action 137, request: publish
action 137, client: redis-2
action 137, key: rare
action 137, bytes: 30
action 137, order of effects: 2
action 138, request: transact in Kafka
action 138, order of effects: 4
action 138, pause: WithoutForces
action 139, request: purge
action 139, client: topics-2
action 139, offset: end
action 139, pause: Milliseconds(4)
action 140, request: publish
action 140, client: redis-1
action 140, key: 21
action 140, bytes: 30
action 140, order of effects: 4
action 140, pause: OneIsLate
action 140, effects before it: 7
action 141, request: publish
action 141, client: topics-2
action 141, key: rare
action 141, unforced: Some(Written)
action 141, order of effects: 2
action 141, pause: Effects(1)
action 142, request: publish with an id
action 142, messages: 4
action 142, key: abc
action 142, key #2: 21
action 142, key #3: abc
action 142, bytes #3: 30
action 142, bytes #4: 200
action 142, order of effects: 1
action 142, pause: WithoutForces
action 143, request: transact in Kafka
action 143, client: kafka-2
action 143, order of effects: 4
action 144, request: publish
action 144, key: 21
action 144, tombstone: yes
action 144, replicated: yes
action 144, order of effects: 1
action 144, pause: Effects(1)
action 145, incident: a producer goes on
action 145, steps: 4
action 145, step: commit
action 145, messages: 2
action 145, bytes: 30
action 145, key #2: 21
action 145, key #3: rare
action 145, step #4: abort
action 146, request: read
action 146, client: topics-2
action 146, most: 1
action 146, wait ms: 3
action 146, order of effects: 1
action 146, pause: Effects(1)
action 147, request: pause
action 147, client: topics-2
action 148, request: purge
action 148, offset: end
action 149, request: set a record rule
action 150, request: transact in Kafka
action 150, key: abc
action 150, tombstone: yes
action 150, order of effects: 1
action 151, request: publish
action 151, key: 21
action 151, unforced: Some(Written)
action 151, order of effects: 1
action 151, pause: Effects(0)
action 152, request: publish
action 152, client: kafka-1
action 152, messages: 4
action 152, key: abc
action 152, tombstone: yes
action 152, key #2: 21
action 152, tombstone #2: yes
action 152, bytes: 200
action 152, key #4: 21
action 152, order of effects: 3
action 153, request: publish
action 153, client: topics-2
action 153, bytes: 200
action 153, unforced: Some(Accepted)
action 153, order of effects: 2
action 153, pause: WithoutForces
action 154, request: publish
action 154, client: topics-1
action 154, key: abc
action 154, pause: Effects(0)
action 155, request: transact in Kafka
action 155, pause: OneIsLate
action 155, effects before it: 10
action 156, request: follow the leader
action 156, order of effects: 4
action 157, request: read
action 157, client: kafka-2
action 157, most: 3
action 157, offset: end
action 157, session: continues
action 157, order of effects: 2
action 157, pause: PrimaryOnly
action 158, request: transact in Kafka
action 158, client: kafka-2
action 158, order of effects: 3
action 159, request: transact in Kafka
action 159, client: kafka-3
action 159, messages: 2
action 159, key: 21
action 159, bytes: 30
action 159, key #2: abc
action 159, pause: Effects(0)
action 160, incident: takeover
action 161, request: transact in Kafka
action 161, step: commit
action 162, request: transact in Kafka
action 162, key: abc
action 162, tombstone: yes
action 162, order of effects: 2
action 162, pause: Effects(1)
action 163, incident: restore
action 164, request: publish with an id
action 164, client: topics-2
action 164, repeats: Some(0)
action 164, replicated: yes
action 164, order of effects: 4
action 165, request: publish
action 165, client: topics-1
action 165, messages: 4
action 165, key #2: 21
action 165, bytes #2: 30
action 165, key #3: abc
action 165, bytes #3: 30
action 165, key #4: rare
action 165, bytes #4: 200
action 165, order of effects: 2
action 165, pause: WithoutForces
action 166, request: publish with an id
action 166, client: topics-1
action 166, repeats: Some(5)
action 167, request: transact in Kafka
action 167, client: kafka-2
action 167, key: 21
action 167, bytes: 30
action 167, order of effects: 1
action 167, pause: PrimaryOnly
action 168, request: poll
action 168, client: kafka-2
action 168, session: continues
action 168, order of effects: 2
action 169, request: pause
action 169, client: topics-2
action 170, request: poll
action 170, client: kafka-2
action 170, session: continues
action 170, order of effects: 4
action 170, pause: WithoutForces
action 171, request: transact in Kafka
action 171, client: kafka-3
action 171, order of effects: 4
action 172, request: publish with an id
action 172, text: yes
action 172, order of effects: 3
action 172, pause: Effects(1)
action 173, request: transact in Kafka
action 174, request: purge
action 174, client: topics-2
action 174, order of effects: 3
action 174, pause: Effects(0)
action 175, request: produce in sequence
action 175, key: 21
action 175, bytes: 30
action 175, order of effects: 1
action 175, pause: PrimaryOnly
action 176, request: publish with an id
action 176, client: topics-1
action 176, bytes: 200
action 176, replicated: yes
action 176, order of effects: 4
action 177, request: transact in Kafka
action 177, key: 21
action 177, bytes: 30
action 177, order of effects: 2
action 178, request: transact in Kafka
action 178, client: kafka-3
action 178, step: abort
action 178, order of effects: 2
action 178, pause: Effects(1)
action 179, request: publish
action 179, client: kafka-1
action 179, key: abc
action 179, bytes: 30
action 179, order of effects: 3
action 180, incident: set the clock
action 181, request: transact in Kafka
action 181, step: commit
action 181, order of effects: 1
action 181, pause: WithoutForces
action 182, request: poll
action 182, client: kafka-3
action 182, offset: middle
action 182, session: continues
action 182, order of effects: 3
action 182, pause: OneIsLate
action 182, effects before it: 6
action 183, request: produce in sequence
action 183, client: kafka-3
action 183, restarts: yes
action 183, order of effects: 4
action 183, pause: PrimaryOnly
action 184, request: purge
action 184, client: redis-1
action 184, offset: middle
action 185, request: publish
action 185, client: redis-1
action 185, bytes: 30
action 185, order of effects: 1
action 185, pause: PrimaryOnly
action 186, incident: copy ahead
action 187, request: purge
action 187, client: redis-1
action 187, offset: end
action 187, order of effects: 4
action 187, pause: Effects(0)
action 188, incident: takeover after a deletion
action 188, in a transaction: yes
action 189, request: transact in Kafka
action 189, client: kafka-2
action 189, order of effects: 4
action 189, pause: Effects(0)
action 190, request: publish
action 190, client: line-2
action 190, messages: 2
action 190, key: abc
action 190, bytes: 30
action 190, key #2: 21
action 190, bytes #2: 200
action 190, replicated: yes
action 190, order of effects: 1
action 190, pause: Effects(1)
action 191, request: publish with an id
action 191, client: topics-1
action 191, messages: 4
action 191, key: 21
action 191, bytes: 30
action 191, key #2: abc
action 191, key #4: abc
action 191, bytes #4: 30
action 191, replicated: yes
action 191, order of effects: 3
action 191, pause: PrimaryOnly
action 192, request: transact in Kafka
action 192, client: kafka-3
action 192, producer: gives up
action 192, timeout ms: 3000
action 192, order of effects: 4
action 192, pause: OneIsLate
action 193, request: produce in sequence
action 193, client: kafka-2
action 193, key: abc
action 193, bytes: 30
action 193, order of effects: 1
action 193, pause: PrimaryOnly
action 194, request: publish with an id
action 194, client: topics-1
action 194, repeats: Some(1)
action 194, order of effects: 3
action 195, incident: backup
action 195, actions meanwhile: 0
action 196, request: publish with an id
action 196, key: foobar
action 196, order of effects: 2
action 196, pause: Milliseconds(4)
action 197, request: transact in Kafka
action 197, messages: 2
action 197, key #2: abc
action 197, bytes #2: 30
action 197, pause: OneIsLate
action 197, effects before it: 3
action 198, request: publish
action 198, client: topics-2
action 198, key: 21
action 198, bytes: 30
action 198, replicated: yes
action 198, pause: Effects(5)
action 199, request: transact in Kafka
action 199, order of effects: 1
action 199, pause: WithoutForces
action 200, incident: a producer goes on
action 200, client: 1
action 200, step: commit
