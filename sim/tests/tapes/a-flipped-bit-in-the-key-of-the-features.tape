# plimsoll-sim tape 2
# P20: a start took a damaged topic.toml for that of a newer version
plan, topic 0, compacts: yes
action 93, request: set a config
action 143, incident: damage
action 143, only one bit: yes
action 143, file: SettingsOfTopic
action 143, percent into it: 85
action 143, a start is tried first: yes
