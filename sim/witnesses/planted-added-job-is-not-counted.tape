# plimsoll-sim tape 2
# mutant planted-added-job-is-not-counted
# P32 after step 21
# a flow has 0 follow-ups and is shown as "FLOW name=keyed8 topic=keyed8.next state=open closed=no on-failure=wait unfinished=0 done=1 failed=0 opened=1800000000005\nEND 1\n", but it is Model { partitions: 1, continues_on_failure: false, is_closed: false, jobs: {"j0": Done, "j1": Unfinished} }
action 57, incident: jobs form a flow
action 57.4, step: work
action 57.4, end: add another
