#!/bin/sh
# Two transactions each see that a time is free, and book it. Needs a running server that `psql` reaches.
set -eu

# A new schema keeps the script away from existing tables.
schema=netsplit_gist_$$
psql -q -c "CREATE SCHEMA $schema"
trap 'psql -q -c "SET client_min_messages = warning" -c "DROP SCHEMA $schema CASCADE"' EXIT
trap 'exit 130' HUP INT TERM PIPE

export PGOPTIONS="-c default_transaction_isolation=serializable -c search_path=$schema"
psql -qAt <<'END'
CREATE TABLE bookings AS SELECT int4range(i, i + 1) AS during FROM generate_series(1, 10000) i;
CREATE INDEX ON bookings USING gist (during);
ANALYZE bookings;
BEGIN;
SELECT count(*) FROM bookings WHERE during && '[20000,20001)';
\! psql -qAt -c BEGIN -c "SELECT count(*) FROM bookings WHERE during && '[20000,20001)'" -c "INSERT INTO bookings VALUES ('[20000,20001)')" -c COMMIT
INSERT INTO bookings VALUES ('[20000,20001)');
COMMIT;
SELECT count(*) || ' booked' FROM bookings WHERE during && '[20000,20001)';
END
