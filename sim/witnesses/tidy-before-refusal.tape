# plimsoll-sim tape 2
# mutant tidy-before-refusal
# P7 after step 22
# topics/orders/groups/ordered.offset is flipped at 0, and the start that is refused changes files: Some(Halted("topic orders: group-unreadable"))
end, then: damage
