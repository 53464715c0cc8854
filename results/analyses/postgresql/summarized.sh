#!/bin/sh
# Write skew between two transactions, with as many others in between as the argument says. Needs a running server that `psql` reaches.
set -eu

# A new schema keeps the script away from existing tables.
schema=netsplit_summarized_$$
psql -q -c "CREATE SCHEMA $schema"
trap 'psql -q -c "SET client_min_messages = warning" -c "DROP SCHEMA $schema CASCADE"' EXIT
trap 'exit 130' HUP INT TERM PIPE

export PGOPTIONS="-c default_transaction_isolation=serializable -c search_path=$schema" OTHERS="${1:-1400}"
psql -qAt <<'END'
CREATE TABLE doctors (id int PRIMARY KEY, on_call bool);
INSERT INTO doctors VALUES (1, true), (2, true);
BEGIN;
SELECT on_call FROM doctors WHERE id = 1;
\! psql -qAt -c BEGIN -c 'SELECT on_call FROM doctors WHERE id = 2' -c 'UPDATE doctors SET on_call = false WHERE id = 1' -c COMMIT
\! yes 'SELECT 1;' | head -n "$OTHERS" | psql -q >/dev/null
UPDATE doctors SET on_call = false WHERE id = 2;
COMMIT;
SELECT count(*) || ' on call' FROM doctors WHERE on_call;
END
