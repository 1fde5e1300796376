# plimsoll-sim tape 2
# P22 after step 130
# after 60 s [Log(0, Pause { queue: None, is_paused: false })] is refused: Conflict
plan, line: yes
plan, redis: yes
plan, compaction: yes
plan, retention: yes
plan, groups: yes
plan, queues: yes
plan, jobs: yes
plan, dedup: yes
plan, purge: yes
plan, deletion: yes
plan, takeover: yes
plan, repair: yes
plan, compression: yes
plan, kill: yes
plan, power-loss: yes
plan, missing-disk: yes
plan, file system: xfs
plan, severity: 2
plan, favourite action: 8
plan, actions: 80
plan, segment bytes: 2048
plan, commit log bytes: 6000
plan, ballast bytes: 8192
plan, fetch bytes: 300
plan, check before ready: 1
plan, copy whole bytes: 0
plan, thresholds divided by: 1
plan, copy timeout ms: 5000
plan, replicated wait ms: 0
plan, topic 0, retains: DropOldest
plan, topic 0, compacts: yes
action 1, request: consume in order
action 1, client: line-2
action 1, most: 1
action 1, wait ms: 3
action 1, order of effects: 1
action 2, request: work on jobs
action 2, client: redis-1
action 3, request: publish
action 4, request: alter a topic
action 5, request: work on jobs
action 5, queue: ByKey
action 5, wait ms: 3
action 5, order of effects: 4
action 5, pause: PrimaryOnly
action 6, request: work on jobs
action 6, client: redis-1
action 6, queue: ByKey
action 6, step: reserve
action 6, most: 3
action 6, order of effects: 4
action 6, pause: Milliseconds(4)
action 7, request: consume in order
action 7, client: line-2
action 7, order of effects: 3
action 7, pause: Effects(0)
action 8, request: publish
action 8, client: redis-1
action 8, delay ms: 1500
action 8, order of effects: 2
action 9, request: publish
action 9, client: redis-1
action 9, key: 21
action 9, bytes: 30
action 9, order of effects: 4
action 9, pause: Milliseconds(4)
action 10, request: work
action 10, order of effects: 4
action 10, pause: WithoutForces
action 11, request: consume in order
action 11, wait ms: 3
action 11, order of effects: 4
action 11, pause: PrimaryOnly
action 12, request: work on jobs
action 12, client: redis-1
action 12, queue: ByKey
action 12, order of effects: 3
action 12, pause: Effects(1)
action 13, request: work on jobs
action 13, step: fail
action 13, order of effects: 2
action 13, pause: Effects(0)
action 14, request: work
action 14, most: 3
action 14, wait ms: 3
action 14, order of effects: 1
action 14, pause: Milliseconds(4)
action 15, request: publish
action 15, client: redis-1
action 15, key: foobar
action 15, bytes: 30
action 15, delay ms: 5
action 15, pause: OneIsLate
action 16, request: work
action 16, order of effects: 3
action 16, pause: Effects(5)
action 17, request: publish
action 17, key: abc
action 17, tombstone: yes
action 17, unforced: Some(Written)
action 17, order of effects: 3
action 17, pause: Effects(2)
action 18, request: work
action 18, client: redis-2
action 18, most: 3
action 18, order of effects: 2
action 19, request: work on jobs
action 19, most: 3
action 19, lease ms: 20
action 19, order of effects: 3
action 19, pause: Effects(0)
action 20, request: publish with an id
action 20, bytes: 30
action 20, delay ms: 1500
action 21, incident: a group runs ahead
action 22, request: publish
action 22, messages: 2
action 22, key: abc
action 22, bytes: 200
action 22, key #2: 21
action 22, unforced: Some(Accepted)
action 22, order of effects: 1
action 23, request: publish with an id
action 23, messages: 2
action 23, key: 21
action 23, bytes: 200
action 23, key #2: 21
action 23, tombstone #2: yes
action 23, order of effects: 4
action 23, pause: PrimaryOnly
action 24, request: work on jobs
action 24, client: redis-2
action 24, queue: ByKey
action 24, most: 1
action 24, lease ms: 20
action 24, order of effects: 1
action 25, request: work on jobs
action 25, order of effects: 2
action 26, request: pause
action 26, client: line-2
action 26, order of effects: 2
action 26, pause: OneIsLate
action 26, effects before it: 1
action 27, request: publish
action 27, client: redis-1
action 27, bytes: 30
action 27, order of effects: 4
action 27, pause: Effects(0)
action 28, request: work on jobs
action 28, step: cancel
action 28, from the end: 3
action 28, order of effects: 4
action 28, pause: WithoutForces
action 29, request: publish
action 29, client: redis-1
action 29, key: 21
action 29, bytes: 30
action 29, order of effects: 4
action 29, pause: Effects(2)
action 30, request: pause
action 30, order of effects: 1
action 30, pause: Effects(0)
action 31, request: publish
action 31, client: redis-1
action 31, key: foobar
action 31, bytes: 30
action 31, order of effects: 1
action 31, pause: Effects(0)
action 32, request: work on jobs
action 32, client: redis-1
action 32, order of effects: 3
action 33, request: work on jobs
action 33, client: redis-1
action 33, order of effects: 3
action 34, request: publish with an id
action 34, bytes: 200
action 34, unforced: Some(Accepted)
action 34, pause: Effects(0)
action 35, request: consume in order
action 35, most: 3
action 35, wait ms: 3
action 35, pause: WithoutForces
action 36, request: publish with an id
action 36, key: abc
action 36, bytes: 200
action 36, delay ms: 1500
action 36, text: yes
action 36, unforced: Some(Accepted)
action 36, order of effects: 4
action 36, pause: Effects(2)
action 37, request: read dead letters
action 37, client: line-2
action 37, order of effects: 2
action 37, pause: WithoutForces
action 38, request: publish with an id
action 38, client: line-2
action 38, repeats: Some(0)
action 39, request: work on jobs
action 39, client: line-2
action 39, queue: ByKey
action 40, request: work on jobs
action 40, client: redis-1
action 40, queue: ByKey
action 40, most: 3
action 40, wait ms: 3
action 40, order of effects: 4
action 41, request: read dead letters
action 41, order of effects: 2
action 41, pause: PrimaryOnly
action 42, request: publish
action 42, pause: Effects(0)
action 43, request: work on jobs
action 43, order of effects: 3
action 44, request: delete a queue
action 44, order of effects: 1
action 45, request: work
action 45, order of effects: 4
action 45, pause: Effects(5)
action 46, request: publish
action 46, client: redis-1
action 46, order of effects: 2
action 47, request: publish with an id
action 47, client: line-2
action 47, repeats: Some(0)
action 48, request: publish
action 48, client: redis-1
action 48, order of effects: 2
action 49, request: consume in order
action 49, step: fetch
action 49, wait ms: 3
action 49, order of effects: 2
action 50, request: work on jobs
action 50, queue: ByKey
action 50, step: fail
action 50, lease ms: 20
action 50, wait ms: 3
action 50, pause: Effects(0)
action 51, request: work on jobs
action 51, client: line-2
action 51, queue: ByKey
action 51, step: cancel
action 51, from the end: 4
action 51, wait ms: 3
action 51, order of effects: 4
action 51, pause: Milliseconds(60)
action 52, request: publish
action 52, client: redis-1
action 52, key: foobar
action 52, order of effects: 4
action 53, request: work
action 53, client: redis-1
action 53, order of effects: 1
action 53, pause: Effects(1)
action 54, request: work
action 54, client: redis-1
action 54, most: 3
action 54, order of effects: 4
action 55, request: read
action 55, offset: middle
action 55, order of effects: 2
action 55, pause: Effects(0)
action 56, request: work on jobs
action 56, client: redis-1
action 56, queue: ByKey
action 56, order of effects: 4
action 56, pause: Effects(1)
action 57, request: work on jobs
action 57, client: redis-1
action 57, queue: ByKey
action 57, order of effects: 3
action 58, request: publish
action 58, client: redis-1
action 58, key: foobar
action 58, bytes: 200
action 58, order of effects: 2
action 58, pause: Milliseconds(4)
action 59, request: consume in order
action 59, client: line-2
action 59, step: fetch
action 59, order of effects: 2
action 60, request: work on jobs
action 60, queue: ByKey
action 60, pause: Effects(0)
action 61, incident: kill
action 61, at a later effect: yes
action 61, at: Rename
action 61, after so many: 5
action 61, in a rare phase: yes
action 62, request: read
action 62, client: redis-1
action 62, most: 1
action 62, offset: middle
action 62, wait ms: 3
action 62, order of effects: 3
action 62, pause: OneIsLate
action 62, effects before it: 5
action 63, request: purge
action 63, client: redis-2
action 63, order of effects: 2
action 63, pause: Effects(0)
action 64, request: work on jobs
action 64, queue: ByKey
action 64, step: fail
action 64, most: 1
action 64, wait ms: 3
action 64, order of effects: 4
action 64, pause: Effects(1)
action 65, request: publish
action 65, client: redis-1
action 65, key: 21
action 65, order of effects: 4
action 65, pause: Effects(1)
action 66, request: work on jobs
action 66, order of effects: 2
action 66, pause: OneIsLate
action 66, effects before it: 10
action 67, request: consume in order
action 67, client: line-2
action 67, step: delete
action 67, wait ms: 3
action 67, order of effects: 3
action 68, request: work on jobs
action 68, order of effects: 1
action 68, pause: PrimaryOnly
action 69, request: work
action 69, client: redis-1
action 69, order of effects: 4
action 69, pause: Milliseconds(4)
action 70, request: consume in order
action 70, step: seek
action 70, wait ms: 3
action 70, order of effects: 2
action 70, pause: Effects(1)
action 71, request: work on jobs
action 71, client: redis-2
action 71, most: 3
action 71, order of effects: 3
action 72, request: work on jobs
action 72, client: line-2
action 72, step: retry
action 72, wait ms: 3
action 72, order of effects: 1
action 73, request: publish
action 73, key: foobar
action 73, unforced: Some(Accepted)
action 73, order of effects: 4
action 74, request: work on jobs
action 74, client: redis-2
action 74, queue: ByKey
action 74, pause: Effects(1)
action 75, request: publish
action 75, key: abc
action 75, bytes: 30
action 75, order of effects: 4
action 75, pause: Effects(5)
action 76, request: work
action 76, client: redis-1
action 76, order of effects: 3
action 77, request: publish
action 77, client: redis-1
action 77, key: abc
action 77, order of effects: 1
action 78, request: alter a topic
action 78, order of effects: 1
action 78, pause: WithoutForces
action 79, request: work
action 79, client: redis-1
action 79, most: 1
action 79, lease ms: 20
action 79, order of effects: 2
action 79, pause: Effects(2)
action 80, request: work on jobs
action 80, most: 3
action 80, order of effects: 1
