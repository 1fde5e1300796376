# plimsoll-sim tape 2
# mutant planted-flow-waits-for-deleted-job
# P32 after step 26
# a flow waits for jobs whose topic was deleted: "FLOW name=keyed8 topic=keyed8.next state=open closed=no on-failure=wait unfinished=1 done=0 failed=0 opened=1800000000005\nEND 1\n"
action 57, incident: jobs form a flow
