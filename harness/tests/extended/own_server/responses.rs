//! Tests that unusual but valid response styles do not cause false positives, and that oversized responses are
//! rejected.

use serde_json::Value as Json;

use super::{Project, require_package};

const REGISTER_REQUESTS: &str = "[registers]
read = { get = '/kv/{key}', headers.Host = 'store.test' }
write.post = '/kv/{key}/{value}'
cas = { post = '/kv/{key}/{old}/{value}', refused = [204] }";

fn http_store_project(response_style: &str, config_tables: &str) -> Project {
    let config = format!(
        "nodes = 1\nstart = '1s'\ncommand = '/usr/bin/python3 -I -S styles.py {response_style}'\n{config_tables}"
    );
    Project::new(&config).with_file("styles.py", include_str!("styles.py"))
}

#[test]
fn http_registers_with_uncertain_writes_and_compressed_bodies_are_valid() {
    let run = http_store_project("plain", REGISTER_REQUESTS).run(0);
    assert_eq!(run.count_events("fail", "read") + run.count_events("fail", "write"), 0);
    assert!([("info", "write"), ("ok", "cas"), ("fail", "cas")].iter().all(|(kind, f)| run.count_events(kind, f) > 0));
}

#[test]
fn http_sets_are_read_as_objects_or_by_membership() {
    for (style, read_request) in [
        ("plain", "{ get = '/set', value = '/items/*/id' }"),
        ("empty-if-present", "{ get = '/set/{value}' }"),
        ("empty-if-absent", "{ get = '/set/{value}' }"),
    ] {
        let run =
            http_store_project(style, &format!("[set]\nadd.post = '/set/{{value}}'\nread = {read_request}")).run(0);
        let element_count = run.events("ok", "read").last().unwrap()["value"].as_array().unwrap().len();
        assert!(element_count == run.count_events("invoke", "add") && run.count_events("info", "add") > 0, "{style}");
    }
}

#[test]
fn uninterpretable_final_reads_are_inconclusive_instead_of_a_recovery_failure() {
    http_store_project("object-when-large", REGISTER_REQUESTS)
        .run(2)
        .assert_output_contains("the final reads could not be interpreted");
}

#[test]
fn rejects_oversized_http_responses() {
    for (style, expected_error) in
        [("huge-chunks", "exceeds the limit of 16 MiB"), ("huge-header", "head is too large")]
    {
        let run = http_store_project(style, &format!("deadline = '9s'\n{REGISTER_REQUESTS}")).run(2);
        let errors: Vec<&str> = run.events("fail", "read").filter_map(|read| read["error"].as_str()).collect();
        assert!(errors.iter().any(|error| error.contains(expected_error)), "{errors:?}");
        assert!(errors.iter().all(|error| error.contains(expected_error) || error.contains("16 MiB")), "{errors:?}");
        run.assert_output_contains("exceeds the limit of 16 MiB");
    }
}

#[test]
fn server_crash_after_a_rejected_oversized_response_is_not_a_finding() {
    let server_script = "import socket\nlistener = socket.create_server(('', 80))
while not (connection := listener.accept()[0]).recv(99): pass
while True: connection.sendall(b'*1\\r\\n' * 9999)";
    let project = http_store_project("", "[registers]\nread.redis = 'GET {key}'\nwrite.redis = 'SET {key} {value}'");
    project.with_file("styles.py", server_script).run(2).assert_output_contains("exceeds the limit of 128 levels");
}

#[test]
fn redis_requests_use_the_password_and_the_database() {
    require_package("/usr/bin/redis-server", "redis-server");
    let config = r#"nodes = 1
        port = 6379
        command = "redis-server --requirepass secret"
        password = "secret"
        database = "1"
        ready = { redis = "CLIENT INFO", value = " db=1 {value}" }
        [set]
        add.redis = "ZADD s 0 {value}"
        read.redis = "ZRANK s {value}""#;
    Project::new(config).run(0).assert_output_contains("100% succeeded");
}

const POSTGRES_CONFIG: &str = r#"
nodes = 1
port = 5432
prepare = ["/bin/sh", "-ec", """
initdb -D data -U app --pwfile=password --no-locale --no-sync --wal-segsize=1
echo 'CREATE DATABASE shop' | postgres --single -D data postgres"""]
command = "postgres -D data -c config_file=postgresql.conf"
files.password = "secret"
files."hba.conf" = "host shop app all scram-sha-256"
files."postgresql.conf" = "listen_addresses = '*'\nunix_socket_directories = ''\nhba_file = 'hba.conf'"
user = "app"
password = "secret"
database = "shop"
ready.sql = "CREATE TABLE IF NOT EXISTS t (k text PRIMARY KEY, v jsonb)"
[registers]
read = { sql = "BEGIN; SELECT v FROM t WHERE k = '{key}'; COMMIT", value = "/0" }
write.sql = "INSERT INTO t VALUES ('{key}', '[{value}]') ON CONFLICT (k) DO UPDATE SET v = excluded.v"
cas.sql = "BEGIN; UPDATE t SET v = '[{value}]' WHERE k = '{key}' AND v = '[{old}]' AND {old} % 2 = 0; COMMIT"
"#;

#[test]
fn postgres_accepts_a_scram_login_and_explicit_transactions() {
    require_package("/usr/lib/postgresql", "postgresql");
    let run = Project::new(POSTGRES_CONFIG).run(0);
    assert!(
        run.count_events("ok", "cas") > 0
            && run.count_events("fail", "cas") > 0
            && run.count_events("info", "cas") == 0
    );
}

const MARIADB_CONFIG: &str = r#"
nodes = 1
port = 3306
start = "15s"
prepare = ["/bin/sh", "-c", "mkdir data; mariadb-install-db --no-defaults --datadir=$PWD/data --innodb-log-file-size=8M"]
command = ["/bin/sh", "-c", """exec /usr/sbin/mariadbd --no-defaults --datadir=$PWD/data --socket=s --init-file=$PWD/init.sql \
    --skip-name-resolve --innodb-buffer-pool-size=32M --innodb-log-file-size=8M --innodb-use-native-aio=0 --autocommit=0"""]
files."init.sql" = """
GRANT ALL ON test.* TO app IDENTIFIED BY 'secret';
CREATE TABLE test.t (k VARCHAR(20) PRIMARY KEY, v INT);
CREATE DEFINER = app PROCEDURE test.get(x VARCHAR(20)) SELECT v FROM test.t WHERE k = x;
"""
user = "app"
password = "secret"
database = "test"
[registers]
read.mysql = "CALL get('{key}')"
write.mysql = "INSERT INTO t VALUES ('{key}', {value}) ON DUPLICATE KEY UPDATE v = {value}"
cas.mysql = "BEGIN; UPDATE t SET v = IF(v = {old} AND v % 2 = 0, {value}, v) WHERE k = '{key}'; COMMIT"
"#;

#[test]
fn mariadb_accepts_a_password_procedures_and_several_statements() {
    require_package("/usr/sbin/mariadbd", "mariadb-server");
    let run = Project::new(MARIADB_CONFIG).run(0);
    assert!(
        run.count_events("ok", "cas") > 0
            && run.count_events("fail", "cas") > 0
            && run.count_events("info", "cas") == 0
    );
}

#[test]
fn only_an_undated_capsule_of_format_4_is_migrated_to_follow_no_redirects() {
    let project = Project::with_store_server("plain", "timeouts = []", "");
    project.run(0);
    let mut capsule: Json = serde_json::from_str(&project.read("runs/latest/capsule.json")).unwrap();
    capsule["plan"]["cluster"].as_object_mut().unwrap().remove("date").unwrap();
    for (plan_format, expected_verdict) in [(5, "valid"), (4, "failed to recover")] {
        capsule["plan"]["format"] = plan_format.into();
        std::fs::write(project.0.path().join("undated.json"), capsule.to_string()).unwrap();
        let output = project.netsplit("replay undated.json --run-programs").output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert!(stdout.contains(&format!("verdict  {expected_verdict} ")), "{stdout}");
    }
}
