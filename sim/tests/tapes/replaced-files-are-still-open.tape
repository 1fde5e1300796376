# plimsoll-sim tape 2
# P11: a start on a full disk gave up before the files that it had replaced were closed
plan, sector bytes: 4096
end, then: a small disk
end, round 1, actions meanwhile: 10
end, round 1.1, request: pause
end, round 1.9, request: publish
end, round 1.9, order of effects: 4
end, round 1, consumers use up the ballast: yes
