//! Requests in the protocols of Redis and MySQL, against the real servers.

use super::{Project, needs};

#[test]
fn clients_ask_a_sentinel_for_the_master() {
    needs("/usr/bin/redis-server", "redis-server");
    let file = include_str!("../../../programs/src/cluster/ready_made/redis-sentinel.toml");
    let run = Project::new(&format!("retry = 'never'\n{file}")).run(0);
    assert_eq!(run.says("100.0% succeeded").nodes("ok", "add"), ["n1"]);
    assert_eq!(run.nodes("ok", "read"), ["n1", "n2", "n3"]);
}

#[test]
fn clients_follow_moved_to_every_master_of_a_redis_cluster() {
    needs("/usr/bin/redis-server", "redis-server");
    let file = include_str!("../../../programs/src/cluster/ready_made/redis-cluster.toml");
    let run = Project::new(&format!("retry = 'redirects'\n{file}")).run(0);
    assert_eq!(run.says("100.0% succeeded").nodes("ok", "add"), ["n1", "n2", "n3"]);
}

/// The slot of `k2` is on its way from n1 to n2.
const MIGRATES: &str = "done && redis-cli -h {n2} cluster setslot 449 importing $(redis-cli -h {n1} cluster myid) &&
    redis-cli -h {n1} cluster setslot 449 migrating $(redis-cli -h {n2} cluster myid) &";

#[test]
fn clients_follow_ask_while_a_slot_migrates() {
    needs("/usr/bin/redis-server", "redis-server");
    let project = Project::new(include_str!("../../../programs/src/cluster/ready_made/redis-cluster.toml"));
    let run = project.changed("done &", MIGRATES).changed("15s", "1s").run(0);
    assert_eq!(run.says("100.0% succeeded").nodes("ok", "add"), ["n2", "n3"]);
}

const SCRIPT: &str = r#"
nodes = 1
port = 6379
command = "redis-server --protected-mode no"
[registers]
read.redis = "GET {key}"
write.redis = ["EVAL", "redis.call('SET', KEYS[1], {value}) return {value} % 3 > 0 or redis.call('LPOP', KEYS[1])", "1", "{key}"]
"#;

#[test]
fn a_script_that_fails_after_its_set_has_an_effect() {
    needs("/usr/bin/redis-server", "redis-server");
    let run = Project::new(SCRIPT).run(0);
    assert!(
        run.events("info", "write").any(|write| run.events("ok", "read").any(|read| read["value"] == write["value"]))
    );
}

#[test]
fn a_write_that_answers_null_may_have_an_effect() {
    needs("/usr/bin/redis-server", "redis-server");
    assert!(Project::new(SCRIPT).changed("redis.call('LPOP', KEYS[1])", "nil").run(0).count("info", "write") > 0);
}

const MARIADB: &str = r#"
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
    needs("/usr/sbin/mariadbd", "mariadb-server");
    let project = Project::new(MARIADB);
    assert!(project.run_with(0, "--workload registers").count("ok", "cas") > 0);
    assert!(
        project.run_with(0, "--workload set").count("fail", "add") > 0,
        "a count of 0 says that these are not there"
    );
    assert!(project.run_with(0, "--workload transactions").count("ok", "txn") > 10);
}
