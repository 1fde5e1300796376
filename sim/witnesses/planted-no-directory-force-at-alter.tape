# plimsoll-sim tape 2
# mutant planted-no-directory-force-at-alter
# P3 after step 7
# a reply says that Paused(Some(Jobs)) = {1} of orders is DURABLE, and the primary lacks it
action 119, request: work on jobs
action 120, request: pause
action 120, queue: Some(Jobs)
