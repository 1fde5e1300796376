# plimsoll-sim tape 2
# mutant planted-retry-leaves-flow
# P32 after step 28
# a flow has 0 follow-ups and is shown as "FLOW name=keyed8 topic=keyed8.next state=failed closed=no on-failure=wait unfinished=0 done=0 failed=1 opened=1800000000005 failedTopic=keyed8 failedJob=0:0 failedQueue=q failedState=dead-letter\nEND 1\n", but it is Model { partitions: 1, continues_on_failure: false, is_closed: false, jobs: {"j0": Unfinished} }
action 111, incident: jobs form a flow
action 111, rounds: 15
action 111.2, step: work
action 111.2, end: reject
action 111.6, step: retry
