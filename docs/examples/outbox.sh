#!/usr/bin/env bash
# Publishes the rows of the table `outbox`, and deletes them. The variables PG… and PLIMSOLL_… say where to connect.
set -euo pipefail
sql() { psql --no-psqlrc --quiet --no-align --tuples-only --command "$1"; }

sql 'SELECT id, event FROM outbox ORDER BY id' | while IFS='|' read -r id event; do
    # After a crash between these two steps the row is published again, and the broker knows its id.
    printf %s "$event" | plimsoll pub @orders --id "outbox-$id" --whole
    sql "DELETE FROM outbox WHERE id = $id"
done
