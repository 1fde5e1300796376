# plimsoll-sim tape 2
# A REJECT's error fills a journal's segment. Written again after each wait for room, it would fill the next one too.
plan, line: yes
plan, redis: yes
plan, compaction: yes
plan, retention: yes
plan, kafka-groups: yes
plan, jobs: yes
plan, transactions: yes
plan, limits: yes
plan, takeover: yes
plan, kill: yes
plan, power-loss: yes
plan, io-error: yes
plan, disconnect: yes
plan, clock: yes
plan, missing-disk: yes
plan, lost-disk: yes
plan, file system: ext4
plan, favourite action: 6
plan, actions: 200
plan, commit log bytes: 0
plan, space ahead: 512
plan, ballast bytes: 8192
plan, recent bytes: 0
plan, index stride: 150
plan, check before ready: 1
plan, thresholds divided by: 4096
plan, idle anchor ms: 20
plan, copy timeout ms: 50
plan, replicated wait ms: 20
plan, memory: 1048576
plan, total capacity: 3000
plan, compact by default: yes
plan, topic 0, retains: Unconsumed
plan, topic 0, tombstone ms: 20
plan, topic 0, compact max lag ms: 500
beginning, start 1, the recovery is audited: yes
beginning, start 1, effects until the first kill: 37
beginning, in a hurry: yes
action 1, request: publish
action 1, client: redis-1
action 1, delay ms: 100
action 1, at a time: yes
action 1, order of effects: 1
action 2, incident: kill
action 2, at a later effect: yes
action 2, at a rare effect: yes
action 2, at: Close
action 2, after so many: 2
action 3, request: publish
action 3, messages: 2
action 3, key: abc
action 3, delay ms: 5
action 3, at a time: yes
action 3, delay ms #2: 1500
action 3, unforced: Some(Written)
action 3, order of effects: 1
action 3, pause: PrimaryOnly
action 4, request: publish
action 4, client: line-2
action 4, key: foobar
action 4, bytes: 30
action 4, order of effects: 1
action 5, request: work on jobs
action 5, client: redis-1
action 6, request: publish
action 6, key: 21
action 6, delay ms: 5
action 6, order of effects: 4
action 6, pause: PrimaryOnly
action 7, request: work on jobs
action 7, client: redis-1
action 8, request: work on jobs
action 8, step: reserve
action 8, order of effects: 4
action 2, start 1, at one of the rarest effects: Some(PowerLoss)
action 9, request: publish
action 9, client: redis-1
action 9, key: 21
action 9, bytes: 30
action 9, delay ms: 5
action 9, at a time: yes
action 9, order of effects: 2
action 10, request: publish
action 10, client: redis-1
action 10, key: foobar
action 10, bytes: 30
action 10, order of effects: 2
action 10, pause: Effects(0)
action 11, request: work on jobs
action 11, client: line-2
action 11, order of effects: 1
action 11, pause: Effects(5)
action 12, request: work on jobs
action 12, step: state
action 12, from the end: 3
action 12, order of effects: 4
action 12, pause: Milliseconds(60)
action 13, request: work on jobs
action 13, step: fail
action 13, most: 1
action 13, order of effects: 2
action 13, pause: Effects(2)
action 14, request: publish
action 14, client: redis-2
action 14, pause: Effects(1)
action 15, request: read
action 15, client: line-2
action 15, most: 1
action 15, offset: near the end
action 15, order of effects: 4
action 15, pause: Effects(2)
action 16, request: work on jobs
action 16, client: line-2
action 16, order of effects: 3
action 16, pause: WithoutForces
action 17, request: pause
action 17, queue: Some(Jobs)
action 17, pause: OneIsLate
action 18, request: publish
action 18, messages: 4
action 18, key: abc
action 18, bytes: 200
action 18, key #2: 21
action 18, delay ms #2: 5
action 18, key #3: foobar
action 18, key #4: rare
action 18, bytes #4: 30
action 18, delay ms #4: 5
action 18, order of effects: 1
action 18, pause: Effects(5)
action 19, request: work on jobs
action 19, step: reject
action 19, order of effects: 4
action 20, request: work on jobs
action 20, queue: ByKey
action 20, order of effects: 3
action 21, request: publish
action 21, key: abc
action 21, bytes: 200
action 22, request: publish
action 22, client: redis-1
action 22, pause: WithoutForces
action 23, request: work on jobs
action 23, client: line-2
action 23, queue: ByKey
action 23, step: fail
action 23, pause: Effects(2)
action 24, request: work on jobs
action 24, client: redis-2
action 24, step: reserve
action 24, most: 3
action 24, order of effects: 4
action 24, pause: Effects(2)
action 25, incident: takeover
action 26, request: work on jobs
action 26, client: redis-2
action 26, step: reserve
action 26, most: 3
action 26, order of effects: 2
action 26, pause: Milliseconds(4)
action 27, request: work on jobs
action 27, step: fail
action 27, order of effects: 2
action 27, pause: Milliseconds(60)
action 28, request: work on jobs
action 28, client: redis-1
