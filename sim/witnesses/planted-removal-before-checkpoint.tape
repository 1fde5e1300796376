# plimsoll-sim tape 1
# mutant planted-removal-before-checkpoint
# P15 after step 2085
# a segment of work queue q0 of default was removed, and the confirmation of 1 with it
plan, file system: posix-torn
plan, flush interval ms: 30
plan, flush messages: 0 (2)
plan, retention: total capacity, reject
plan, segment bytes: 4096
plan, max payload: 1000
plan, max publish batch: 3000
plan, batch bytes: 300
plan, space ahead: 0
plan, idle anchor ms: 1
plan, recent bytes: 0
plan, copy whole bytes: 0
plan, index stride: 1
plan, index bytes: 400
plan, check before ready: 1500
plan, work queues: 1
plan, deletes: yes
plan, packs: yes
plan, memory: 262144
plan, clients that consume under a name: 1
client 1, action 0: gives back
pause after action 0 of client 1: 4 times
client 0, action 1: publishes with an id
client 0, action 1, topic: t1
client 0, action 1, level: WRITTEN
pause after action 1 of client 0: 2 times
client 2, action 0: reserves
pause after action 0 of client 2: 20 times
client 0, action 2: publishes with an id
client 0, action 2, level: WRITTEN
pause after action 2 of client 0: 2 times
client 2, action 1: sends a transaction
client 2, action 1, only publishes: yes
pause after action 1 of client 2: 2 times
after create 1 of .commit.tmp/log/0.log: power lost
after create 1 of .commit.tmp/log/0.log, length of ballast #2: 187322 back from the newest
after create 1 of .commit.tmp/log/0.log, dirty sectors of topics/default/watermark: each by itself
after create 1 of .commit.tmp/log/0.log, sector 0 of topics/default/watermark: zero
client 0, action 3: publishes several at once
client 0, action 3, message 0, level: ACCEPTED
client 0, action 3, message 0, size: the limit
client 0, action 3, message 1, level: ACCEPTED
client 0, action 3, message 1, topic: t1
client 0, action 3, message 1, size: large
client 0, action 3, message 2, level: ACCEPTED
after open 2 of default/queues/q0/queue.toml: power lost
pause after action 4 of client 0: 20 times
client 1, action 2: gives back
pause after action 2 of client 1: 2 times
after create 3 of ballast: process killed
pause after action 5 of client 0: 2 times
client 1, action 3: resets its connection
pause after action 3 of client 1: 2 times
client 1, action 4: extends
pause after action 4 of client 1: 20 times
pause after action 6 of client 0: 2 times
pause after action 7 of client 0: 20 times
pause after action 8 of client 0: 20 times
pause after action 9 of client 0: 2 times
pause after action 10 of client 0: 4 times
pause after action 11 of client 0: 2 times
client 1, action 5: publishes a batch
client 2, action 2: confirms all
operator, before action 6 of client 1: meddles with an index
client 1, action 6: reserves
client 1, action 6, most: 3
client 1, action 6, lease: 60000 ms (3)
pause after action 6 of client 1: 4 times
client 0, action 13: publishes DURABLE
client 0, action 13, size: the limit
pause after action 14 of client 0: 2 times
pause after action 15 of client 0: 4 times
pause after action 3 of client 2: 4 times
client 1, action 7: confirms some
client 1, action 7, which: half
client 1, action 8: gives back
client 1, action 8, which: half
client 1, action 8, delay: 3000 ms
pause after action 8 of client 1: 20 times
client 1, action 9: confirms all
pause after action 9 of client 1: 4 times
client 0, action 17: publishes WRITTEN
client 0, action 17, topic: t1
client 2, action 4: reserves
client 0, action 25: publishes with an id
client 0, action 25, level: ACCEPTED
pause after action 15 of client 1: 4 times
pause after action 27 of client 0: 20 times
client 1, action 16: confirms some
pause after action 16 of client 1: 2 times
client 1, action 17: confirms all
pause after action 17 of client 1: 4 times
client 1, action 18: confirms some
client 1, action 19: reserves and waits
client 1, action 19, most: 1000
client 1, action 19, lease: 60000 ms (3)
client 1, action 19, meta: yes
pause after action 19 of client 1: 4 times
client 0, action 51: publishes with an id
client 0, action 51, level: WRITTEN
pause after action 51 of client 0: 20 times
client 1, action 21: reserves and waits
client 1, action 21, topic: t1
client 1, action 21, most: 3
client 1, action 21, lease: 60000 ms (2)
client 2, action 9: reads
client 0, action 80: publishes a batch
client 0, action 80, level: ACCEPTED
client 0, action 80, messages: 40
client 0, action 80, size: tiny
pause after action 80 of client 0: 2 times
client 2, action 10: sends a transaction
client 2, action 10, messages: 1
client 2, action 10, only publishes: yes
client 1, action 27: confirms all
pause after action 82 of client 0: 20 times
pause after action 84 of client 0: 2 times
pause after action 11 of client 2: 2 times
client 2, action 14: deletes a topic
client 2, action 14, topic: t1 (4)
pause after action 31 of client 1: 4 times
client 1, action 32: gives back
pause after action 32 of client 1: 2 times
client 1, action 33: reserves
after force 19 of default/queues/q0/watermark: power lost
after force 19 of default/queues/q0/watermark, dirty sectors of topics/default/watermark: each by itself
after force 19 of default/queues/q0/watermark, sector 0 of topics/default/watermark: garbage
after force 19 of default/queues/q0/watermark, garbage in sector 0 of topics/default/watermark: pattern 58847
after force 19 of default/queues/q0/watermark, before the restart: power lost
operator, before action 15 of client 2: fills the disk
operator, before action 15 of client 2, room: 1 sectors are left
client 2, action 15: gives back
client 2, action 20: reserves
client 1, action 90: publishes a batch
operator, before action 45 of client 2: fills the disk
client 2, action 45: confirms some
client 1, action 96: reserves
client 1, action 96, most: 1
