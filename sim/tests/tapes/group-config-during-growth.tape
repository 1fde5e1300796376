# plimsoll-sim tape 2
# A topic got its second partition while a group's config went to its work queue, which was refused.
action 258, request: share
action 473, request: share
action 473, step: configure
action 473, pause: WithoutForces
action 474, request: grow a topic
