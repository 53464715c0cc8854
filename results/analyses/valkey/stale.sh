#!/bin/sh
# Migrates slots to a node after a partition around that node has healed. Runs in a private network namespace.
#
#   stale.sh [SECONDS]      the delay between the heal and the migration, 0 by default; needs `ip` and `iptables`
set -eu
if [ "${1:-}" != --in-namespace ]; then
    exec unshare --map-root-user --net sh "$0" --in-namespace "$@"
fi
shift
export PATH="$PATH:/usr/sbin"

# The script changes firewall rules. A new namespace has no active interface, unlike the host's.
active=$(ip -o link show up)
if [ -n "$active" ]; then
    echo "stale.sh: this is not a new network namespace" >&2
    exit 1
fi
ip link set lo up

servers=
clean_up() {
    for server in $servers; do
        # The server may have exited already.
        kill -9 "$server" 2>/dev/null || true
    done
    wait
    cd /
    rm -rf "$work"
}
work=$(mktemp -d)
work=$(realpath "$work")
trap clean_up EXIT
trap 'exit 130' HUP INT TERM PIPE
cd "$work"

ask() {
    host=127.0.0.$1
    shift
    valkey-cli -h "$host" "$@"
}
migrate() { ask "$1" CLUSTER MIGRATESLOTS SLOTSRANGE "$3" "$4" NODE "$(ask "$2" CLUSTER MYID)" >/dev/null; }
keys() { echo "$(ask 1 DBSIZE) + $(ask 2 DBSIZE) + $(ask 3 DBSIZE) keys"; }

for node in 1 2 3; do
    mkdir $node
    valkey-server --bind 127.0.0.$node --bind-source-addr 127.0.0.$node --dir $node --cluster-enabled yes \
        --appendonly yes --appendfsync always >$node.log &
    servers="$servers $!"
done
sleep 1
valkey-cli --cluster create 127.0.0.1:6379 127.0.0.2:6379 127.0.0.3:6379 --cluster-yes >/dev/null
sleep 3
# All in slot 3300, which the first node has.
seq 1000 | sed 's/.*/SET {b}& there/' | ask 1 >/dev/null
echo "before: $(keys)"

# While the third node is cut off, the first takes over an empty slot of the second, and with it a new epoch.
iptables -A INPUT -s 127.0.0.3 ! -d 127.0.0.3 -j DROP
iptables -A INPUT -d 127.0.0.3 ! -s 127.0.0.3 -j DROP
migrate 2 1 5461 5461
sleep 4
iptables -D INPUT -s 127.0.0.3 ! -d 127.0.0.3 -j DROP
iptables -D INPUT -d 127.0.0.3 ! -s 127.0.0.3 -j DROP
sleep "${1:-0}"

migrate 1 3 3300 3300
sleep 20
echo "after: $(keys), and the migration's state is: $(ask 1 CLUSTER GETSLOTMIGRATIONS | grep -A1 -m1 '^state$' | tail -1)"
for node in 1 2 3; do echo "127.0.0.$node: $(ask $node GET '{b}1')"; done
