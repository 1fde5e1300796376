# plimsoll-sim tape 2
# mutant planted-letter-before-its-page
# P32 after step 59
# a flow has 0 follow-ups and is shown as "FLOW name=keyed8 topic=keyed8.next state=open closed=no on-failure=wait unfinished=1 done=1 failed=0 opened=1800000000005\nEND 1\n", but it is Model { partitions: 1, continues_on_failure: false, is_closed: false, jobs: {"j0": DeadLetter, "j1": Unfinished} }
beginning, start 1, at one of the rarest effects: Some(Kill)
action 68, incident: jobs form a flow
action 68, rounds: 15
action 68.1, step: add
action 68.3, a crash: yes
action 68.10, step: work
action 68.10, end: reject
action 68.10, a crash in the request: yes
action 68.10, steps: 16
