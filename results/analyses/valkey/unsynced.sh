#!/bin/sh
# Shows what a power loss leaves of `nodes.conf`. Mounts a file system image, and shuts that file system down without flushing it.
#
#   unsynced.sh xfs|ext4      as root; needs xfsprogs, and ports 7101 and 7102
#
# `xfs_io -c shutdown` stops whichever file system contains its argument, so the script must never continue after a failure.
# Keep one command on each line: `set -e` ignores failures inside an `&&` list.
set -eu

fail() {
    echo "unsynced.sh: $1" >&2
    exit 1
}

case "$#:${1:-}" in
    1:xfs | 1:ext4) ;;
    *) fail "usage: unsynced.sh xfs|ext4" ;;
esac

first=
second=
stop() {
    # The server may have exited already.
    kill -9 "$1" 2>/dev/null || true
    wait "$1" 2>/dev/null || true
}
clean_up() {
    [ -z "$first" ] || stop "$first"
    [ -z "$second" ] || stop "$second"
    cd /
    if mountpoint -q "$work/disk"; then
        umount "$work/disk" || fail "cannot unmount $work/disk; unmount it and remove $work"
    fi
    rm -rf --one-file-system "$work"
}

work=$(mktemp -d)
work=$(realpath "$work")
trap clean_up EXIT
trap 'exit 130' HUP INT TERM PIPE
cd "$work"

require_mounted() {
    mountpoint -q "$work/disk" || fail "the image is not mounted at $work/disk"
}
mount_image() {
    mount -o loop "$work/image" "$work/disk"
    require_mounted
}
start() {
    valkey-server --port "$1" --bind 127.0.0.1 --dir "$2" --cluster-enabled yes --cluster-node-timeout 1000 \
        --appendonly yes --appendfsync always >>"$1.log" &
}
# Makes sure that port $1 belongs to process $2, and not to a server that was already running.
require_own_server() {
    sleep 1
    valkey-cli -p "$1" INFO server | grep -qw "^process_id:$2" || fail "valkey-server did not start on port $1"
}
cli() { valkey-cli -p 7101 "$@"; }
report() { echo "$1: $2 bytes, the node is $(cli CLUSTER MYID), and the key is: $(cli GET key)"; }

mkdir disk other
truncate -s 512M image
"mkfs.$1" -q image
mount_image

start 7101 disk
first=$!
require_own_server 7101 "$first"
start 7102 other
second=$!
require_own_server 7102 "$second"
cli CLUSTER ADDSLOTSRANGE 0 16383 >/dev/null
cli CLUSTER MEET 127.0.0.1 7102 >/dev/null
sleep 5
sync -f disk

# The first node records that the second, which has no slots, has failed. A client's write then commits the file system's journal.
kill -STOP "$second"
tries=0
until grep -q fail disk/nodes.conf; do
    tries=$((tries + 1))
    [ "$tries" -lt 300 ] || fail "the first node did not notice that the second is paused"
    sleep 0.1
done
cli SET key there >/dev/null
size=$(wc -c <disk/nodes.conf)
report before "$size"

require_mounted
xfs_io -x -c shutdown "$work/disk"
stop "$first"
first=
umount "$work/disk"
mount_image

size=$(wc -c <disk/nodes.conf)
start 7101 disk
first=$!
sleep 4
report after "$size"
