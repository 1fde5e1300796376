# plimsoll-sim tape 2
# P6 after step 43
# orders has the time 1800000000004 from offset 2 on, but 2 has 1800000000003
action 4, request: produce in sequence
action 36, incident: a late end
action 103, request: purge
action 103, offset: end
action 107, incident: set the clock
action 107, by ms: -100
action 123, request: produce in sequence
action 123, codec: snappy
action 123, more messages: 5
end, then: a review
