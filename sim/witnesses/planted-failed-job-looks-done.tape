# plimsoll-sim tape 2
# mutant planted-failed-job-looks-done
# P15 after step 9
# offset 0 of orders is said to be done in the queue jobs
beginning, in a hurry: yes
action 26, request: publish
action 28, request: work on jobs
action 37, request: work on jobs
action 37, step: fail
action 43, request: work on jobs
action 43, step: reject
action 63, request: work on jobs
action 63, step: state
