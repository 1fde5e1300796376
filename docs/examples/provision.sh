#!/usr/bin/env bash
# Makes the user billing, which may read the topic orders. The file admin.properties signs Kafka's tools in as admin.
set -euo pipefail
as_admin=(--bootstrap-server "${PLIMSOLL_ADDRESS:-127.0.0.1:7717}" --command-config admin.properties)

kafka-configs.sh "${as_admin[@]}" --alter --user billing --add-config 'SCRAM-SHA-512=[password=battery-staple]'
kafka-acls.sh "${as_admin[@]}" --add --allow-principal User:billing --consumer --topic orders --group billing
