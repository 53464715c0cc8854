set_up() {
    [ ! -d /node/mysql/mysql ] || return 0
    mkdir -p /node/mysql
    case $("$server" --version) in
    *MariaDB*)
        mariadb-install-db --defaults-file=/opt/netsplit/my.cnf "$@" --datadir=/node/mysql --skip-name-resolve \
            --skip-test-db --auth-root-authentication-method=normal >/dev/null
        # The installer creates more accounts for root, which have no password.
        cleanup_sql="DELETE FROM mysql.global_priv WHERE user = 'root' AND host != 'localhost'; FLUSH PRIVILEGES;"
        ;;
    *) "$server" "$@" --initialize-insecure --default-time-zone=SYSTEM ;;
    esac
    "$server" "$@" --skip-networking --socket="$MYSQL_UNIX_PORT" --default-time-zone=SYSTEM &
    server_pid=$!
    wait_for_server run_before_login -e 'DO 1'
    if [ -z "$skips_time_zones" ] && [ -d /usr/share/zoneinfo ]; then
        converter=$(command -v mysql_tzinfo_to_sql || command -v mariadb-tzinfo-to-sql) &&
            "$converter" /usr/share/zoneinfo 2>/dev/null | run_before_login --database=mysql
    fi
    printf '%s\n' "$cleanup_sql" "$accounts_sql" | run_before_login
    run_init_scripts
    [ -z "$final_sql" ] || printf '%s\n' "$final_sql" | run_before_login
    kill "$server_pid"
    wait "$server_pid"
}

# Runs the client as root while root has no password.
run_before_login() {
    MYSQL_ROOT_PASSWORD='' MYSQL_DATABASE='' docker_process_sql --binary-mode \
        --init-command="SET sql_log_bin = 0, sql_mode = 'NO_BACKSLASH_ESCAPES'" "$@"
}
