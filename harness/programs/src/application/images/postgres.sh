set_up() {
    replace_missing_locale
    [ ! -s "$PGDATA/PG_VERSION" ] || return 0
    export POSTGRES_USER POSTGRES_PASSWORD POSTGRES_DB
    create_cluster
    postgres "$@" -c listen_addresses= -c fsync=off -p "${PGPORT:-5432}" &
    server_pid=$!
    # Initialization scripts connect through the Unix socket.
    (
        unset PGHOST PGHOSTADDR
        export PGPASSWORD="${PGPASSWORD:-$POSTGRES_PASSWORD}"
        wait_for_server pg_isready -U "$POSTGRES_USER" -d postgres
        case $POSTGRES_DB in
        postgres | template1) ;;
        *) echo 'CREATE DATABASE :"name"' | docker_process_sql --dbname postgres -v name="$POSTGRES_DB" ;;
        esac
        if [ -n "$extension" ]; then
            docker_process_sql -c "CREATE EXTENSION IF NOT EXISTS $extension" ||
                fail "this image includes the extension $extension; install the extension for your PostgreSQL server"
        fi
        run_init_scripts
    )
    pg_ctl --mode fast --wait stop
    wait "$server_pid"
}

# The image includes the locale en_US.utf8, but many machines do not. The server refuses to start with a missing locale.
replace_missing_locale() {
    case "$initdb_arguments $LANG $LC_ALL $LC_COLLATE $LC_CTYPE" in
    *en_US*) ! locale -a | grep -qi '^en_US.utf-*8' || return 0 ;;
    *) return 0 ;;
    esac
    initdb_arguments=$(printf '%s' "$initdb_arguments" | sed 's/en_US\.[Uu][Tt][Ff]-*8/C.UTF-8/g')
    unset LC_ALL LC_COLLATE LC_CTYPE
    export LANG=C.UTF-8
}

create_cluster() {
    mkdir -p "$PGDATA"
    set -- --username "$POSTGRES_USER" --auth trust --no-sync
    if [ -n "$POSTGRES_PASSWORD" ]; then
        printf '%s\n' "$POSTGRES_PASSWORD" >/tmp/password
        set -- "$@" --pwfile /tmp/password
    fi
    [ -z "$POSTGRES_INITDB_WALDIR" ] || set -- "$@" --waldir "$POSTGRES_INITDB_WALDIR"
    # The image documents that a shell splits these arguments.
    eval "initdb \"\$@\" $initdb_arguments" >/dev/null
    rm -f /tmp/password
    method=${POSTGRES_HOST_AUTH_METHOD:-$(postgres -C password_encryption)}
    echo "host all all all $method" >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    # The server also reads this file if the command names another config file.
    {
        # Clients use one of these directories, depending on how they were built.
        echo "unix_socket_directories = '/var/run/postgresql,/tmp'"
        # By default, crash recovery syncs a thousand files one by one, which takes 15 simulated seconds.
        if grep -q recovery_init_sync_method "$PGDATA/postgresql.conf"; then
            echo "recovery_init_sync_method = syncfs"
        fi
    } >>"$PGDATA/postgresql.auto.conf"
    if [ "$extension" = timescaledb ]; then
        echo "shared_preload_libraries = timescaledb" >>"$PGDATA/postgresql.conf"
    fi
}
