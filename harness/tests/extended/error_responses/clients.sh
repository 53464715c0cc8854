#!/bin/sh
# Each table, command and path is the target of one fault. The clients print the errors and the resulting data.
exec 2>&1
pg() { psql -h db -U postgres -qAt "$@"; }
my() { echo "$1" | mariadb -h sql -u root --skip-ssl --skip-reconnect --force -N app; }

pg -c 'CREATE TABLE a (n int); CREATE TABLE b (n int); CREATE TABLE c (n int); CREATE TABLE d (n int)'
pg -c BEGIN -c 'INSERT INTO a VALUES (1)' -c 'SELECT 1' -c ROLLBACK -c "SELECT 'rows of a: ' || count(*) FROM a"
echo 'INSERT INTO b VALUES (1)' | pgbench -h db -U postgres -n -t 1 -M prepared -f - postgres
pg -c BEGIN -c 'INSERT INTO c VALUES (1)' -c COMMIT
pg -c 'INSERT INTO d VALUES (1)'
pg -c "SELECT concat('rows of b, c, d: ', (SELECT count(*) FROM b), (SELECT count(*) FROM c), (SELECT count(*) FROM d))"

my 'CREATE TABLE e (n int); CREATE TABLE f (n int); CREATE TABLE g (n int)'
my "INSERT INTO e VALUES (1); SELECT concat('rows of e: ', count(*)) FROM e"
my 'BEGIN; INSERT INTO f VALUES (1); COMMIT'
my 'INSERT INTO g VALUES (1)'
my "SELECT concat('rows of f, g: ', (SELECT count(*) FROM f), (SELECT count(*) FROM g))"

printf 'INCR h\nEXISTS h\n' | redis-cli -h cache --no-raw
redis-cli -h cache INCRBY i 7
redis-cli -h cache --no-raw GET i

curl -sS -w '\n' http://web1/before http://web1/after

exec redis-server --protected-mode no
