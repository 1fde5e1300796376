# plimsoll-sim tape 2
# mutant planted-past-repair-takes-default-retention
# P12: a repair writes topic.toml again, and the broker's default retention removes nothing.
plan, retention by default: yes
action 1, request: publish
action 2, incident: damage
action 2, file: SettingsOfTopic
