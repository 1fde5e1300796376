# plimsoll-sim tape 2
# mutant planted-id-texts-not-listed
# P1 after step 5
# disk0 has a batch of orders, and does not list "id-texts"
action 18, request: publish with an id
action 18, text: yes
