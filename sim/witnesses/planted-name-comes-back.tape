# plimsoll-sim tape 2
# mutant planted-name-comes-back
# P1 after step 16
# Log(0, Publish { batch: 0, keep: None, by_key: false }) is refused without a cause: NoTopic
action 2, incident: io error
action 2, at a tender spot: yes
action 2, spot: (ForceDir, topics)
action 6, request: delete a topic
