//! Tests the Redis and MySQL protocol clients against real servers.

use super::{Project, require_package};

#[test]
fn clients_discover_the_master_through_a_sentinel() {
    require_package("/usr/bin/redis-server", "redis-server");
    let config = include_str!("../../../programs/src/servers/redis-sentinel.toml");
    let run = Project::new(&format!("retry = 'never'\n{config}")).run(0);
    assert_eq!(run.assert_output_contains("100% succeeded").nodes_of_events("ok", "add"), ["n1"]);
    assert_eq!(run.nodes_of_events("ok", "read"), ["n1", "n2", "n3"]);
}

#[test]
fn clients_follow_moved_to_every_master_of_a_redis_cluster() {
    require_package("/usr/bin/redis-server", "redis-server");
    let config = include_str!("../../../programs/src/servers/redis-cluster.toml");
    let run = Project::new(&format!("retry = 'redirects'\n{config}")).run(0);
    assert_eq!(run.assert_output_contains("100% succeeded").nodes_of_events("ok", "add"), ["n1", "n2", "n3"]);
}

/// Shell commands that start migrating the slot of key `k2` from n1 to n2.
const START_SLOT_MIGRATION: &str =
    "done && redis-cli -h {n2} cluster setslot 449 importing $(redis-cli -h {n1} cluster myid) &&
    redis-cli -h {n1} cluster setslot 449 migrating $(redis-cli -h {n2} cluster myid) &";

#[test]
fn clients_follow_ask_redirects_while_a_slot_migrates() {
    require_package("/usr/bin/redis-server", "redis-server");
    let project = Project::new(include_str!("../../../programs/src/servers/redis-cluster.toml"));
    let run = project.replace_in_config("done &", START_SLOT_MIGRATION).replace_in_config("15s", "1s").run(0);
    assert_eq!(run.assert_output_contains("100% succeeded").nodes_of_events("ok", "add"), ["n2", "n3"]);
}

const LUA_SCRIPT_CONFIG: &str = r#"
nodes = 1
port = 6379
command = "redis-server --protected-mode no"
[registers]
read.redis = "GET {key}"
write.redis = ["EVAL", "redis.call('SET', KEYS[1], {value}) return {value} % 3 > 0 or redis.call('LPOP', KEYS[1])", "1", "{key}"]
"#;

#[test]
fn a_script_that_fails_after_its_set_has_an_effect() {
    require_package("/usr/bin/redis-server", "redis-server");
    let run = Project::new(LUA_SCRIPT_CONFIG).run(0);
    assert!(
        run.events("info", "write").any(|write| run.events("ok", "read").any(|read| read["value"] == write["value"]))
    );
}

#[test]
fn write_that_returns_null_is_recorded_as_info() {
    require_package("/usr/bin/redis-server", "redis-server");
    assert!(
        Project::new(LUA_SCRIPT_CONFIG)
            .replace_in_config("redis.call('LPOP', KEYS[1])", "nil")
            .run(0)
            .count_events("info", "write")
            > 0
    );
}

const MARIADB_CONFIG: &str = r#"
nodes = 1
port = 3306
start = "6s"
deadline = "5s"
prepare = "mkdir -p data/test"
command = ["/bin/sh", "-c", """exec /usr/sbin/mariadbd --no-defaults --datadir=$PWD/data --socket=s --bind-address={address} \
    --skip-grant-tables --skip-name-resolve --innodb-buffer-pool-size=32M --innodb-log-file-size=8M --innodb-use-native-aio=0 \
    --transaction-isolation=SERIALIZABLE"""]
ready.mysql = "CREATE TABLE IF NOT EXISTS test.t (k VARCHAR(20) PRIMARY KEY, v TEXT)"
[registers]
read.mysql = "SELECT v FROM test.t WHERE k = '{key}'"
write.mysql = "REPLACE INTO test.t VALUES ('{key}', {value})"
cas.mysql = "UPDATE test.t SET v = {value} WHERE k = '{key}' AND v = {old}"
[set]
add.mysql = "INSERT INTO test.t VALUES ({value}, 1 / ({value} % 5))"
read.mysql = "SELECT COUNT(*) FROM test.t WHERE k = '{value}'"
[transactions]
read.mysql = "SELECT v FROM test.t WHERE k = '{key}'"
append.mysql = "INSERT INTO test.t VALUES ('{key}', {value}) ON DUPLICATE KEY UPDATE v = CONCAT(v, ' {value}')"
"#;

#[test]
fn mariadb_serves_registers_sets_and_transactions() {
    require_package("/usr/sbin/mariadbd", "mariadb-server");
    let project = Project::new(MARIADB_CONFIG);
    assert!(project.run_with_args(0, "--workload registers").count_events("ok", "cas") > 0);
    assert!(
        project.run_with_args(0, "--workload set").count_events("fail", "add") > 0,
        "a count of 0 says that these are not there"
    );
    assert!(project.run_with_args(0, "--workload transactions").count_events("ok", "txn") > 10);
}
