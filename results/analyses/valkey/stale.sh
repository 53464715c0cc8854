#!/bin/sh
# stale.sh [SECONDS]: slots are migrated to a node so long after a cut around it has healed. It needs `ip` and `iptables`, and has a network
# of its own.
set -eu
[ "${INSIDE:-}" ] || INSIDE=1 exec unshare --map-root-user --net sh "$0" "$@"
export PATH="$PATH:/usr/sbin"
ip link set lo up
work=$(mktemp -d) && cd "$work"
servers=
trap 'kill -9 $servers; rm -r "$work"' EXIT

ask() { node=$1 && shift && valkey-cli -h "127.0.0.$node" "$@"; }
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
iptables -F
sleep "${1:-0}"

migrate 1 3 3300 3300
sleep 20
echo "after: $(keys), and the migration's state is: $(ask 1 CLUSTER GETSLOTMIGRATIONS | grep -A1 -m1 '^state$' | tail -1)"
for node in 1 2 3; do echo "127.0.0.$node: $(ask $node GET '{b}1')"; done
