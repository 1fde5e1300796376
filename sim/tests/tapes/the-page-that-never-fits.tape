# plimsoll-sim tape 1
# With padded forces and a small journal, the page behind a checkpoint began a new segment, and so did the next one, for ever.
plan, pad-forces: 4096
plan, journal bytes: 512
plan, work queues: 1
plan, jobs: yes
plan, actions of all clients: 12
plan, pause between actions, µs: 20000
client 0, action 0: opens a work queue
client 0, action 1: publishes a job
client 0, action 1, wait: 3000 ms
client 0, action 2: publishes a job
client 0, action 2, wait: 3000 ms
client 0, action 3: publishes a job
client 0, action 3, wait: 3000 ms
client 0, action 4: reserves
