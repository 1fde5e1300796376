# plimsoll-sim tape 2
# mutant planted-direct-publish-does-not-wait
# P18 after step 44
# a reply says that offset 0 of race:france is REPLICATED, and too few copies have it
plan, line: yes
plan, kafka: yes
plan, partitions: yes
plan, compaction: yes
plan, groups: yes
plan, queues: yes
plan, jobs: yes
plan, transactions: yes
plan, purge: yes
plan, copies: yes
plan, store: yes
plan, takeover: yes
plan, backup: yes
plan, compression: yes
plan, share-groups: yes
plan, power-loss: yes
plan, full-disk: yes
plan, io-error: yes
plan, broken-copy: yes
plan, lost-disk: yes
plan, damage: yes
plan, directories: 3
plan, an object store: yes
plan, a pair: yes
plan, slow forces: yes
plan, fragile starts: yes
plan, favourite action: 17
plan, actions: 80
plan, ballast bytes: 8192
plan, fetch bytes: 300
plan, check before ready: 1
plan, copy whole bytes: 0
plan, disk full retry ms: 50
plan, copy timeout ms: 5000
plan, replicated wait ms: 20
plan, topics: 2
plan, topic 0, partitions: 2
plan, topic 0, compacts: yes
plan, topic 0, tombstone ms: 1000
plan, topic 0, compact max lag ms: 500
plan, topic 0, roll ms: 30
plan, topic 0, record rule: Some(Uncompressed)
plan, topic 1, compacts: yes
plan, topic 1, tombstone ms: 20
plan, topic 1, luck with the store: 42
beginning, start 1, interrupted: Some(PowerLoss)
beginning, start 1, at: Read
beginning, start 1, after so many: 12
beginning, start 1, disk0, length of ballast: 1 back from the newest
beginning, start 1, disk0, length of reserve: 1 back from the newest
beginning, start 1, disk0, dirty sectors of topics/orders/watermark: each by itself
beginning, start 1, disk0, sector 0 of topics/orders/watermark: garbage
beginning, start 1, disk0, garbage in sector 0 of topics/orders/watermark: pattern 20190
beginning, start 1, disk1, 18 unforced operations on names: each by itself
beginning, start 1, disk1, creation of topics.new/orders.tmp: lost
beginning, start 1, disk1, creation of topics.new/.history: lost
beginning, start 1, disk1, creation of topics.new/default/groups: lost
beginning, start 1, disk1, creation of topics.new/default/log: lost
beginning, start 1, disk1, creation of topics.new/orders%231/groups: lost
beginning, start 1, disk1, length of reserve: 1 back from the newest
beginning, start 1, disk2, 18 unforced operations on names: each by itself
beginning, start 1, disk2, creation of topics.new: lost
beginning, start 1, disk2, length of reserve: 1 back from the newest
beginning, start 1, start 1, at one of the rarest effects: Some(IoError)
action 2, incident: a pair
action 2, direct replication: yes
action 2, the partner loses power: yes
action 2, the partner, the data directory itself #2: lost
action 2, rounds: 4
action 2, round 1.2, request: share
action 2, round 1.2, pause: WithoutForces
action 2, round 1.3, request: publish
action 2, round 1.3, topic: 1
action 2, round 1.3, key: foobar
action 2, round 1.3, delay ms: 100
action 2, round 1.3, order of effects: 4
action 2, round 1.3, pause: WithoutForces
action 2, round 1.4, request: publish
action 2, round 1.4, topic: 1
action 2, round 1.4, messages: 4
action 2, round 1.4, delay ms: 100
action 2, round 1.4, bytes #3: 200
action 2, round 1.4, replicated: yes
action 2, round 1.4, order of effects: 1
action 2, round 1.4, pause: WithoutForces
