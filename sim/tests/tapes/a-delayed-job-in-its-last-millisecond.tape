# plimsoll-sim tape 1
# P15: the checker let a delay begin at its rounded-down stamp, and so took a job for expired a millisecond early
plan, flush interval ms: 30
plan, flush messages: 2
plan, dedup sequences: 1000 (3)
plan, dedup ms: 0
plan, max deliveries: 0 (2)
plan, segment bytes: 1024
plan, max payload: 100
plan, queue messages: 2
plan, batch messages: 3
plan, batch bytes: 300
plan, group commit: on (2)
plan, max unanswered: 1
plan, max pending: 1
plan, journal bytes: 700
plan, max producers: 2
plan, idle anchor ms: 20
plan, groups: 3
plan, clients: 2
plan, actions of all clients: 1200
plan, work queues: 2
plan, requests under way: 16
plan, payload bytes: 700
plan, producers with ids: 5
plan, batches: yes (2)
plan, crashes: power losses
plan, purges: no (2)
plan, deletes: no (2)
plan, packs: yes
plan, packed segment bytes: 512
plan, snapshots: no (2)
plan, memory: 262144
plan, clients that consume under a name: 2
plan, thresholds divided by: 1024
plan, scrub every ms: 5000
plan, small disk: no (5)
plan, transactions: no (2)
plan, commit log bytes: 2000
plan, jobs: yes
plan, order by key: yes
plan, retry ms: 0 (2)
plan, expire ms: 10
client 0, action 0: publishes ACCEPTED
pause after action 0 of client 0: 4 times
client 1, action 0: configures a work queue
client 1, action 0, only asks: yes
client 2, action 0: reserves
client 2, action 0, lease: 60000 ms (3)
pause after action 0 of client 2: 2 times
after force 2 of default/watermark: power lost
after force 2 of default/watermark, length of reserve: 1 back from the newest
pause after action 1 of client 0: 2 times
client 1, action 1: publishes a job
pause after action 1 of client 1: 2 times
client 2, action 1: hangs up
client 2, action 1, by QUIT: yes
pause after action 1 of client 2: 2 times
pause after action 2 of client 0: 2 times
client 1, action 2: publishes several at once
client 1, action 2, message 0, level: WRITTEN
client 1, action 2, message 0, size: the limit
client 1, action 2, message 2, level: WRITTEN
client 1, action 2, message 2, size: large
pause after action 2 of client 1: 20 times
client 2, action 2: claims
client 2, action 2, most: 1
client 2, action 2, lease: 60000 ms (3)
client 2, action 2, which: those of anybody
pause after action 2 of client 2: 20 times
pause after action 3 of client 1: 2 times
pause after action 4 of client 1: 4 times
pause after action 5 of client 1: 2 times
pause after action 6 of client 1: 2 times
pause after action 7 of client 1: 4 times
client 2, action 3: extends
client 3, action 0: reserves
client 3, action 0, most: 3
pause after action 0 of client 3: 20 times
client 4, action 0: extends
pause after action 0 of client 4: 2 times
client 0, action 3: publishes a job
client 0, action 3, level: WRITTEN
client 0, action 3, as: a time
pause after action 3 of client 0: 2 times
client 2, action 4: gives back
pause after action 4 of client 2: 4 times
client 1, action 8: publishes a job
client 1, action 8, key: none
client 1, action 8, wait: 300 ms
client 1, action 8, as: a time
pause after action 8 of client 1: 4 times
client 1, action 9: publishes with an id
client 1, action 9, producer: 7
pause after action 9 of client 1: 4 times
pause after action 10 of client 1: 20 times
pause after action 12 of client 1: 20 times
pause after action 13 of client 1: 2 times
client 2, action 5: publishes a job
client 2, action 5, key: b
client 2, action 5, wait: 20 ms
client 2, action 5, as: a time
pause after action 5 of client 2: 4 times
client 1, action 14: publishes a job
client 1, action 14, wait: 0 ms (2)
pause after action 14 of client 1: 4 times
client 0, action 4: publishes a job
client 0, action 4, level: WRITTEN
client 0, action 4, key: b
client 0, action 4, wait: 0 ms (3)
pause after action 4 of client 0: 4 times
client 1, action 15: retries dead letters
pause after action 15 of client 1: 2 times
client 2, action 6: claims
client 0, action 5: publishes bytes with key and headers
pause after action 5 of client 0: 4 times
client 0, action 6: publishes a job
client 0, action 6, level: WRITTEN
client 0, action 6, key: b
client 0, action 6, wait: 20 ms (2)
pause after action 6 of client 0: 4 times
client 1, action 16: publishes a job
client 1, action 16, key: b
client 1, action 16, wait: 0 ms (2)
client 1, action 16, as: a time
pause after action 16 of client 1: 2 times
pause after action 8 of client 0: 2 times
client 3, action 1: confirms some
client 3, action 1, which: half
pause after action 1 of client 3: 4 times
client 1, action 19: publishes a job
client 1, action 19, level: ACCEPTED
pause after action 19 of client 1: 2 times
pause after action 10 of client 0: 20 times
client 1, action 20: publishes a job
client 1, action 20, key: none
client 1, action 20, wait: 0 ms (2)
client 1, action 20, as: a time
pause after action 20 of client 1: 2 times
client 1, action 21: publishes a job
client 1, action 21, wait: 0 ms (2)
pause after action 21 of client 1: 20 times
pause after action 22 of client 1: 2 times
client 2, action 8: reserves and waits
client 2, action 8, most: 1
client 2, action 8, lease: 60000 ms (2)
client 2, action 8, meta: yes
client 1, action 23: publishes DURABLE
client 1, action 23, size: large
pause after action 23 of client 1: 4 times
client 1, action 24: publishes several at once
client 1, action 24, how many: 8
client 1, action 24, message 0, level: WRITTEN
client 1, action 24, message 0, size: large
client 1, action 24, message 1, size: large
client 1, action 24, message 2, level: ACCEPTED
client 1, action 24, message 2, size: small
client 1, action 24, message 3, level: ACCEPTED
client 1, action 24, message 4, level: ACCEPTED
client 1, action 24, message 4, size: small
client 1, action 24, message 5, level: ACCEPTED
client 1, action 24, message 5, size: tiny
client 1, action 24, message 6, size: the limit
client 1, action 24, message 7, level: WRITTEN
client 1, action 24, message 7, size: tiny
pause after action 24 of client 1: 2 times
client 2, action 9: reserves
client 2, action 9, lease: 1000 ms
client 2, action 9, meta: yes
pause after action 9 of client 2: 4 times
client 0, action 11: confirms all
pause after action 11 of client 0: 20 times
pause after action 25 of client 1: 4 times
pause after action 27 of client 1: 2 times
pause after action 28 of client 1: 20 times
client 4, action 1: confirms some
pause after action 1 of client 4: 4 times
client 0, action 12: publishes with an id
client 0, action 12, producer: 7
client 0, action 12, as a batch: yes
client 0, action 12, level: WRITTEN
client 0, action 12, messages: 40
client 0, action 12, size: tiny
pause after action 12 of client 0: 20 times
pause after action 29 of client 1: 2 times
client 3, action 2: confirms some
client 3, action 2, which: half
client 0, action 13: publishes a job
client 0, action 13, key: none
client 0, action 13, wait: 0 ms (2)
client 0, action 13, as: a time
pause after action 31 of client 1: 2 times
after force 25 of default/watermark: power lost
after force 25 of default/watermark, length of ballast #2: 1846 back from the newest
after force 25 of default/watermark, sector 2 of reserve: another
after force 25 of default/watermark, sector 3 of reserve: as the one before (2)
after force 25 of default/watermark, sector 4 of reserve: another
after force 25 of default/watermark, dirty sectors of topics/default/log/00000000000000000017.log: each by itself
after force 25 of default/watermark, sector 0 of topics/default/log/00000000000000000017.log: old
after force 25 of default/watermark, dirty sectors of topics/default/queues/q0/watermark: each by itself
after force 25 of default/watermark, sector 0 of topics/default/queues/q0/watermark: old
client 2, action 10: confirms all
pause after action 10 of client 2: 4 times
client 0, action 14: publishes a job
client 0, action 14, level: ACCEPTED
client 0, action 14, key: b
client 0, action 14, wait: 0 ms (4)
client 0, action 14, as: a time
pause after action 14 of client 0: 4 times
pause after action 32 of client 1: 20 times
client 0, action 15, as: a time
pause after action 15 of client 0: 2 times
pause after action 34 of client 1: 4 times
pause after action 35 of client 1: 2 times
pause after action 36 of client 1: 4 times
client 0, action 16: retries dead letters
pause after action 16 of client 0: 4 times
client 0, action 17: publishes a job
client 2, action 12: confirms all
pause after action 12 of client 2: 20 times
client 0, action 18: publishes a job
client 0, action 18, level: ACCEPTED
client 0, action 18, key: none
client 0, action 18, wait: 0 ms (2)
pause after action 18 of client 0: 4 times
client 0, action 19: publishes a job
pause after action 20 of client 0: 4 times
pause after action 39 of client 1: 20 times
pause after action 40 of client 1: 4 times
client 2, action 13: confirms some
pause after action 13 of client 2: 4 times
pause after action 42 of client 1: 20 times
client 0, action 21: publishes a job
client 0, action 21, level: ACCEPTED
client 0, action 21, key: b
client 0, action 21, wait: 0 ms (2)
client 1, action 43: publishes bytes with key and headers
pause after action 43 of client 1: 4 times
client 0, action 22: publishes ACCEPTED
client 0, action 22, size: tiny
pause after action 22 of client 0: 4 times
pause after action 44 of client 1: 20 times
pause after action 45 of client 1: 20 times
pause after action 46 of client 1: 2 times
pause after action 47 of client 1: 2 times
pause after action 23 of client 0: 2 times
client 0, action 24: publishes a job
client 0, action 24, key: b
client 0, action 24, wait: 300 ms
pause after action 24 of client 0: 4 times
pause after action 48 of client 1: 20 times
client 1, action 49: publishes a job
client 1, action 49, key: b
client 1, action 49, wait: 3600000 ms
client 1, action 49, as: a time
pause after action 49 of client 1: 4 times
client 1, action 50: publishes several at once
client 1, action 50, how many: 30
client 1, action 50, message 0, level: WRITTEN
client 1, action 50, message 0, size: small
client 1, action 50, message 1, size: tiny
client 1, action 50, message 2, level: ACCEPTED
client 1, action 50, message 6, level: ACCEPTED
client 1, action 50, message 6, size: tiny
client 1, action 50, message 7, level: ACCEPTED
client 1, action 50, message 7, size: small
client 1, action 50, message 8, level: WRITTEN
client 1, action 50, message 8, size: tiny
client 1, action 50, message 9, level: WRITTEN
client 1, action 50, message 9, size: the limit
client 1, action 50, message 29, level: WRITTEN
client 1, action 50, message 29, size: the limit
pause after action 50 of client 1: 4 times
client 3, action 3: reserves
client 0, action 26: retries dead letters
pause after action 26 of client 0: 2 times
client 3, action 4: reserves and waits
client 3, action 4, lease: 60000 ms (3)
pause after action 4 of client 3: 20 times
pause after action 51 of client 1: 20 times
after force 16 of default/queues/q0/watermark: power lost
after force 16 of default/queues/q0/watermark, length of ballast #2: 1602 back from the newest
client 0, action 27, level: WRITTEN
client 0, action 27, wait: 0 ms (3)
after force-dir 4 of default/queues/q0: power lost
after force-dir 4 of default/queues/q0, length of reserve: 1 back from the newest
client 2, action 16: confirms all
pause after action 16 of client 2: 2 times
client 0, action 35, size: tiny
pause after action 64 of client 1: 4 times
pause after action 88 of client 1: 4 times
client 3, action 5: reserves
pause after action 43 of client 0: 20 times
client 3, action 7: reserves
client 3, action 7, most: 1000
client 3, action 7, lease: 60000 ms (3)
client 1, action 121, as: a time
client 1, action 122: publishes a job
client 1, action 122, wait: 300 ms
pause after action 122 of client 1: 2 times
client 1, action 157: configures a work queue
client 0, action 72: publishes a job
client 4, action 4: reserves
client 4, action 4, most: 1000
