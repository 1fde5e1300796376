# plimsoll-sim tape 2
# The error was ignored, and a confirmation was refused as on a full disk
plan, space ahead: 512
plan, ballast bytes: 8192
action 6, request: publish
action 59, incident: io error
action 59, at: Remove
action 60, request: work on jobs
action 65, incident: full disk
action 68, request: work on jobs
action 88, request: work on jobs
