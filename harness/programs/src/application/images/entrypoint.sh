#!/bin/sh
# The entry script of a service whose image was replaced with an installed program.
# Usage: docker-entrypoint.sh [--prepare] [SERVER FLAGS... | COMMAND...]
# With --prepare, the script only initializes the server's data.
# shellcheck disable=SC2154 # The definitions of the image assign the remaining variables.
set -e

fail() {
    echo "error: $*" >&2
    exit 1
}

# Runs the files in /docker-entrypoint-initdb.d in the order of their names.
run_init_scripts() {
    for script in /docker-entrypoint-initdb.d/*; do
        [ -f "$script" ] || continue
        echo "running $script"
        case $script in
        *.sh)
            if [ -x "$script" ] && [ "$(head -c 2 "$script")" = '#!' ]; then
                "$script"
            else
                # Scripts for the MySQL images call the client through the array `mysql`.
                bash -ec 'mysql=(docker_process_sql); . "$0"' "$script"
            fi
            ;;
        *.sql) docker_process_sql <"$script" ;;
        *.sql.gz) run_compressed_sql gzip "$script" ;;
        *.sql.bz2) run_compressed_sql bzip2 "$script" ;;
        *.sql.xz) run_compressed_sql xz "$script" ;;
        *.sql.zst) run_compressed_sql zstd "$script" ;;
        *.js) docker_process_js "$script" ;;
        *) echo "ignoring $script, because its type is not supported" ;;
        esac || fail "$script failed"
    done
}

run_compressed_sql() {
    "$1" -dc <"$2" >/tmp/init.sql && docker_process_sql </tmp/init.sql && rm /tmp/init.sql
}

# Waits until the given command succeeds. Fails if the temporary server exits first.
wait_for_server() {
    until "$@" >/dev/null 2>&1; do
        kill -0 "$server_pid" 2>/dev/null || fail "the server exited during initialization"
        sleep 0.5
    done
}

# The image's definitions are inserted here.

prepare_only=
if [ "$1" = --prepare ]; then
    prepare_only=yes
    shift
fi
case $1 in
'' | -* | *.conf) set -- "${servers%% *}" "$@" ;;
esac
case " $servers " in
*" ${1##*/} "*)
    server=${1##*/}
    shift
    set_up "$@"
    set -- "$server" "$@"
    ;;
esac
[ -n "$prepare_only" ] || exec "$@"
