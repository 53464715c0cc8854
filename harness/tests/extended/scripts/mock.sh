#!/bin/sh
# A mock for the privileged tools and servers that the analysis scripts call. It is installed under each tool's name,
# and only touches $MOCK and the script's temporary directory. Every call is logged to $MOCK/calls. $MOCK_FAULT is
# either the name of a tool that should fail or one of the faults below.
set -eu
tool=${0##*/}
[ "$tool" != sleep ] || exit 0
echo "$tool $*" >>"$MOCK/calls"
[ "$tool" != "$MOCK_FAULT" ] || exit 1

case "$tool:$MOCK_FAULT" in
    mount:silent-mount) ;;
    mount:*) : >"$MOCK/mounted" ;;
    umount:* | sync:lost-mount) rm "$MOCK/mounted" ;;
    mountpoint:*) [ -e "$MOCK/mounted" ] ;;
    sync:terminated) kill -TERM "$PPID" ;;
    xfs_io:*) [ -e "$MOCK/mounted" ] || echo "HOST SHUTDOWN" >>"$MOCK/calls" ;;
    valkey-server:* | nats-server:*)
        if [ "$1" = --port ]; then
            echo fail >"$6/nodes.conf"
            echo $$ >"$MOCK/port-$2"
        fi
        echo $$ >>"$MOCK/servers"
        exec /bin/sleep 60 >/dev/null 2>&1
        ;;
    valkey-cli:foreign-server) echo process_id:1 ;;
    valkey-cli:*)
        if [ "${3:-}" = INFO ]; then
            until [ -s "$MOCK/port-$2" ]; do /bin/sleep 0.01; done
            read -r server <"$MOCK/port-$2"
            printf 'process_id:%s\r\n' "$server"
        fi
        ;;
    # Runs the command in the caller's own namespace.
    unshare:*)
        shift 2
        exec "$@"
        ;;
    ip:host-network) echo "1: lo: <LOOPBACK,UP,LOWER_UP>" ;;
    psql:*) echo "PGOPTIONS ${PGOPTIONS:-}" >>"$MOCK/calls" ;;
esac
