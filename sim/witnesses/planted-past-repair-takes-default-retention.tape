# plimsoll-sim tape 2
# mutant planted-past-repair-takes-default-retention
# P12 after step 20
# offset 0 of orders is gone, but no policy removes it
plan, retention by default: yes
action 1, request: publish
action 2, incident: damage
action 2, file: SettingsOfTopic
