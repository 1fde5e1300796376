# plimsoll-sim tape 2
# mutant planted-leftovers-before-judgement
# P7 after step 41
# topics/orders/queues/stream/queue.toml is flipped at 0, and the start that is refused changes files: Some(Halted("topic orders/stream: topic-unreadable"))
plan, index stride: 150
action 4, request: work
action 6, incident: a group runs ahead
end, then: damage
end, file: 6
end, a temporary file is left: yes
