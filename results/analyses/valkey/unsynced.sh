#!/bin/sh
# unsynced.sh xfs|ext4, as root: what a loss of power leaves of `nodes.conf`. The file system is on an image, and is shut down unflushed.
set -eu
work=$(mktemp -d) && cd "$work" && mkdir disk other
truncate -s 512M image && "mkfs.$1" -q image && mount -o loop image disk
servers=
trap 'kill -9 $servers; cd /; sleep 1; umount "$work/disk"; rm -r "$work"' EXIT

start() {
    valkey-server --port "$1" --bind 127.0.0.1 --dir "$2" --cluster-enabled yes --cluster-node-timeout 1000 \
        --appendonly yes --appendfsync always >>"$1.log" &
    sleep 1
}
ask() { valkey-cli -p 7101 "$@"; }
tell() { echo "$1: $2 bytes, the node is $(ask CLUSTER MYID), and the key is: $(ask GET key)"; }

start 7101 disk && first=$!
start 7102 other && second=$!
servers="$first $second"
ask CLUSTER ADDSLOTSRANGE 0 16383 >/dev/null
ask CLUSTER MEET 127.0.0.1 7102 >/dev/null
sleep 5
sync -f disk

# The first node writes down that the second, which has no slots, is gone. A client's write then commits the file system's journal.
kill -STOP "$second"
until grep -q fail disk/nodes.conf; do sleep 0.1; done
ask SET key there >/dev/null
tell before "$(wc -c <disk/nodes.conf)"
xfs_io -x -c shutdown disk
kill -9 "$first" && sleep 1
umount disk && mount -o loop image disk

size=$(wc -c <disk/nodes.conf)
start 7101 disk && servers="$! $second"
sleep 3
tell after "$size"
