set_up() {
    [ ! -e "$data_dir/WiredTiger" ] || return 0
    [ -n "$create_root_request" ] || [ -d /docker-entrypoint-initdb.d ] || return 0
    for script in /docker-entrypoint-initdb.d/*.js; do
        [ ! -f "$script" ] || mongo --version >/dev/null ||
            fail "$script needs the MongoDB shell; install it with \`npm install -g mongosh\`"
    done
    mongod --dbpath "$data_dir" --bind_ip 127.0.0.1 --port 27017 --logpath /tmp/mongod-init.log \
        --setParameter diagnosticDataCollectionEnabled=false &
    server_pid=$!
    wait_for_server bash -c ': </dev/tcp/127.0.0.1/27017'
    if [ -n "$create_root_request" ]; then
        # The response starts with its length. A response that contains only `ok: 1` has 38 bytes.
        exchange='exec 3<>/dev/tcp/127.0.0.1/27017; printf "$0" >&3; od -An -N4 -tu4 <&3'
        length=$(bash -c "$exchange" "$create_root_request")
        [ "$length" -eq 38 ] || fail "the server refused to create the user $MONGO_INITDB_ROOT_USERNAME"
    fi
    run_init_scripts
    kill "$server_pid"
    wait "$server_pid"
}
