# plimsoll-sim tape 2
# They had taken effect, and were refused as if they had not
plan, topic 0, packs: yes
action 9, incident: a job stays behind
action 12, incident: a job stays behind
action 12, groups come: yes
action 18, request: consume with an epoch
action 21, request: transact
action 21, messages: 4
action 21, bytes: 200
action 22, request: work on jobs
action 23, request: transact
action 23, messages: 4
action 35, incident: a share group is reset
action 35, queue: Jobs
action 35, a job is cancelled first: yes
action 35, from the end: 4
action 35, offset: middle
action 37, request: transact
action 37, messages: 2
action 37, delay ms: 100
action 37, messages #2: 4
action 39, request: publish
action 39, messages: 4
action 39, delay ms: 100
action 42, request: work on jobs
action 42, most: 3
action 48, incident: power loss
action 48, at a later effect: yes
action 48, at a rare effect: yes
action 48, at: List
action 54, request: work on jobs
action 54, client: redis-2
action 57, request: share
action 57, queue: Jobs
action 59, request: share
action 59, queue: Jobs
action 62, request: share
action 62, queue: Jobs
action 62, step: acknowledge
action 62, result: release
action 62, pause: WithoutForces
action 69, request: delete a topic
