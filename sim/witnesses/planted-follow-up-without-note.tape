# plimsoll-sim tape 2
# mutant planted-follow-up-without-note
# P32 after step 43
# a flow has 2 follow-ups and is shown as "FLOW name=keyed8 topic=keyed8.next state=done closed=yes on-failure=wait unfinished=0 done=1 failed=0 opened=1800000000006 ended=1800000001517 job=0:1\nEND 1\n", but it is Model { partitions: 1, continues_on_failure: false, is_closed: true, jobs: {"j0": Done} }
action 17, incident: jobs form a flow
action 17.2, step: close
action 17.3, step: work
action 17.3, a crash in the request: yes
action 17.3, steps: 20
action 17.3, a crash: yes
