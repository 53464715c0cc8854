# Checks the other services from the outside, and then becomes the server under test.
expect() {
    [ "$1" = "$2" ] || { echo "expected $1, but got $2"; exit 1; }
}
password="it's a \\ secret"
settings="current_setting('max_connections'), current_setting('data_checksums')"
expect '3|42|on' "$(PGPASSWORD=$password psql -h db -U ann -At -c "SELECT sum(id), $settings FROM items" 'my shop')"
expect refused "$(PGPASSWORD=wrong psql -h db -U ann -c '' 'my shop' 2>/dev/null || echo refused)"
expect PONG "$(redis-cli -h cache -p 7000 ping)"
expect 1,43 "$(mariadb -h sql -ubob -p"$password" -Ne "SELECT concat(id, ',', @@max_connections) FROM items" my_shop)"
expect refused "$(mariadb -h sql -uroot -e 'DO 1' 2>/dev/null || echo refused)"
expect 200 "$(curl -s -o /dev/null -w '%{http_code}' http://bus:8222/varz)"
exec redis-server --protected-mode no --appendonly yes --appendfsync always
