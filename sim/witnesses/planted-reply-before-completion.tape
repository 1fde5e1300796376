# plimsoll-sim tape 2
# mutant planted-reply-before-completion
# P3 after step 5
# a reply says that offset 0 of orders is WRITTEN, and the primary lacks it
action 193, request: publish
action 193, unforced: Some(Written)
