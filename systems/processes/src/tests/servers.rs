//! Tests that run PostgreSQL and etcd with clients.

use std::fs;
use std::time::Duration;

use super::find_program;
use crate::{Bounds, Engine, Network, Program};

/// Runs each shell script on a node with the given name for `duration_secs`, and returns the logs. Asserts that two
/// runs are identical.
fn run_scripts(duration_secs: u64, scripts: &[(&str, String)]) -> Vec<String> {
    let run_once = || {
        let dir = tempfile::tempdir().unwrap();
        let mut network = Network::new(Engine::new(1, dir.path(), Bounds::default()).unwrap(), 1);
        for (host_number, (name, script)) in (1..).zip(scripts) {
            let node = network.add_node(name, [10, 0, 0, host_number]).unwrap();
            network.engine.start(node, &Program::new("/bin/sh").args(["-ec", script])).unwrap();
        }
        while network.next(Duration::from_secs(duration_secs)).unwrap().is_some() {}
        let logs = scripts.iter().map(|(name, _)| fs::read_to_string(dir.path().join(name).join("log")).unwrap());
        // OpenSSL's random numbers depend on memory addresses, and PostgreSQL sends some of those numbers over the
        // network.
        (logs.collect::<Vec<_>>(), Engine::can_disable_aslr().then(|| network.engine.digest()))
    };
    let first_run = run_once();
    assert_eq!(first_run, run_once());
    first_run.0
}

#[test]
fn postgres_completes_pgbench() {
    let postgres_path = find_program("postgres").canonicalize().unwrap();
    let bin_dir = postgres_path.parent().unwrap().display();
    let server_script = format!(
        "{bin_dir}/initdb -D data -U user --no-locale > /dev/null
        echo 'host all all all trust' >> data/pg_hba.conf
        exec {bin_dir}/postgres -D data -c listen_addresses='*' -c unix_socket_directories=''"
    );
    let client_script = format!(
        "sleep 10
        {bin_dir}/pgbench -i -q -h db -U user postgres
        {bin_dir}/pgbench -h db -U user -c 6 -t 50 postgres"
    );
    let logs = run_scripts(100, &[("db", server_script), ("client", client_script)]);
    assert!(logs[1].contains("number of transactions actually processed: 300/300"), "{logs:?}");
}

#[test]
fn three_etcd_nodes_elect_a_leader_and_replicate_writes() {
    find_program("etcd");
    find_program("python3");
    let member_script = |host_number: u8| {
        let member_url = format!("http://10.0.0.{host_number}");
        let initial_cluster = "e1=http://10.0.0.1:2380,e2=http://10.0.0.2:2380,e3=http://10.0.0.3:2380";
        format!(
            "exec /usr/bin/etcd --name e{host_number} --data-dir data --initial-cluster {initial_cluster} --initial-advertise-peer-urls {member_url}:2380 \
             --listen-peer-urls {member_url}:2380 --listen-client-urls {member_url}:2379 --advertise-client-urls {member_url}:2379"
        )
    };
    let client_script = "exec /usr/bin/python3 -u -c '
import base64, json, time, urllib.request
def ask(host, what, **body):
    body = {key: base64.b64encode(value.encode()).decode() for key, value in body.items()}
    return json.load(urllib.request.urlopen(f\"http://e{host}:2379/v3/kv/{what}\", json.dumps(body).encode(), timeout=5))
time.sleep(10)
for number in range(100): ask(number % 3 + 1, \"put\", key=\"k\", value=str(number))
print(*(base64.b64decode(ask(host, \"range\", key=\"k\")[\"kvs\"][0][\"value\"]).decode() for host in (1, 2, 3)))
'";
    let logs = run_scripts(
        20,
        &[
            ("e1", member_script(1)),
            ("e2", member_script(2)),
            ("e3", member_script(3)),
            ("client", client_script.to_owned()),
        ],
    );
    assert_eq!(logs[3], "99 99 99\n", "{logs:?}");
}
