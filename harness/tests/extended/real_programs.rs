//! Clusters of real programs, as a person runs them. A test fails if a program is missing or cannot be traced.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::path::Path;

use netsplit::cluster::ready_made::READY_MADE;

use crate::program::{self, Ended};

/// What a file of the examples describes.
fn example(name: &str) -> String {
    format!("{}/examples/{name}/netsplit.toml", env!("CARGO_MANIFEST_DIR"))
}

/// A command of netsplit in its folder, away from the capsules that this package keeps.
fn run(arguments: &str, out: &Path) -> Ended {
    let ended = program::ended(program::netsplit().args(arguments.split(' ')).arg("--out").arg(out).current_dir(out));
    let problems = ["needs ptrace", "is not installed", "needs native x86-64 Linux"];
    assert!(!problems.iter().any(|problem| ended.stderr.contains(problem)), "{}", ended.stderr);
    println!("{arguments}\n{}", ended.said());
    ended
}

/// Panics unless the programs of a built-in server are installed.
#[track_caller]
fn require_server(system: &str) {
    let server = READY_MADE.iter().find(|one| one.name == system).expect("the server is built in");
    if let Some(program) = server.missing() {
        panic!("this test needs `{program}`; install it with `.ci/install`");
    }
}

/// The exit code of some seeds of a ready-made cluster.
fn verdict(system: &str, arguments: &str) -> i32 {
    require_server(system);
    let out = tempfile::tempdir().expect("a temporary directory can be created");
    run(&format!("run --system {system} --time-limit 8s --no-shrink {arguments}"), out.path()).code
}

#[track_caller]
fn check(system: &str, arguments: &str, expected: i32) {
    assert_eq!(verdict(system, arguments), expected, "{system}");
}

#[test]
fn a_power_loss_takes_from_redis_what_it_did_not_sync() {
    check("redis-server", "--workload set --nemesis power-loss --seed 0..2", 0);
    check("redis-server-everysec", "--workload set --nemesis power-loss --seed 0..2", 1);
}

/// Nobody reaches the first master for as long as a failover takes.
const ISOLATED: &str = "[[fault]]\nat = '14s'\nfor = '7s'\nisolate = ['n1']\nkind = 'drop'\n";

#[test]
fn redis_loses_acknowledged_writes_at_a_failover() {
    let folder = tempfile::tempdir().unwrap();
    let schedule = folder.path().join("schedule.toml");
    std::fs::write(&schedule, ISOLATED).unwrap();
    check("redis-sentinel", &format!("--schedule {} --seed 0..2", schedule.display()), 1);
    check("redis-cluster", &format!("--schedule {} --seed 0", schedule.display()), 1);
}

const BLACKOUT: &str = "[[fault]]\nat = '15s'\nfor = '1s'\npower-loss = ['n1', 'n2', 'n3']\ntorn_permille = 0\n";

/// An answer that comes twice acknowledged the next message, which then looked lost.
#[test]
fn the_client_of_nats_takes_no_answer_for_that_to_a_later_request() {
    let server = r#"
import json, socket, subprocess, sys
listener = socket.create_server(("127.0.0.1", 0))
asked = json.dumps({"address": "%s:%d" % listener.getsockname(), "f": "add", "value": 1}) + "\n"
client = subprocess.Popen([sys.executable, sys.argv[1]], stdin=subprocess.PIPE)
client.stdin.write(2 * asked.encode())
client.stdin.close()
wire = listener.accept()[0]
wire.send(b"INFO {}\r\n")
inbox = next(line for line in wire.makefile("rb") if line.startswith(b"PUB")).split()[2]
wire.send(2 * (b'MSG %s 1 9\r\n{"seq":1}\r\n' % inbox))
client.wait()
"#;
    let client = concat!(env!("CARGO_MANIFEST_DIR"), "/programs/src/cluster/ready_made/nats.py");
    let said = program::ended(std::process::Command::new("/usr/bin/python3").args(["-c", server, client])).stdout;
    assert_eq!(said.lines().map(|line| line.contains("\"ok\"")).collect::<Vec<_>>(), [true, false], "{said}");
}

#[test]
fn the_cure_of_a_ready_made_server_is_tried_on_its_small_run() {
    let out = tempfile::tempdir().unwrap();
    let fault = "[[fault]]\nat = '3800ms'\nfor = '100ms'\npower-loss = 'n1'\ntorn_permille = 0\n";
    std::fs::write(out.path().join("faults.toml"), fault).unwrap();
    let arguments = "run --system redis-server-everysec --schedule faults.toml --time-limit 1s --rate 20 --no-shrink";
    let ended = run(arguments, out.path());
    let report = std::fs::read_to_string(out.path().join("latest/report.md")).unwrap();
    assert!(
        ended.code == 1
            && report.contains("The variant redis-server has this fix and passes with the same operations and faults"),
        "{report}"
    );
}

#[test]
fn a_power_loss_takes_what_nats_acknowledged_and_the_capsule_brings_its_own_client() {
    require_server("nats");
    let (out, elsewhere) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    std::fs::write(out.path().join("faults.toml"), BLACKOUT).unwrap();
    let arguments = "run --system nats --schedule faults.toml --time-limit 4s --date 2026-12-24 --no-shrink";
    let ended = run(arguments, out.path());
    assert_eq!(ended.code, 1);
    let capsule = out.path().join("latest/capsule.json");
    let replayed = program::ended(program::netsplit().arg("replay").arg(capsule).current_dir(elsewhere.path()));
    assert_eq!(replayed.code, 1, "{}", replayed.said());
}

#[test]
fn a_standby_of_postgres_answers_with_old_values() {
    check("postgres-standby", "--nemesis partition --seed 0", 1);
}

#[test]
fn etcd_is_linearizable_and_its_serializable_reads_are_stale() {
    check("etcd", "--nemesis partition --seed 0", 0);
    check("etcd-serializable", "--nemesis partition --seed 0", 1);
}

#[test]
fn postgres_keeps_the_isolation_that_it_is_told_to() {
    check("postgres", "--nemesis crash --seed 0", 0);
    check("postgres-read-committed", "--nemesis none --seed 0", 1);
}

#[test]
fn a_program_that_reads_and_writes_json_is_a_client() {
    let out = tempfile::tempdir().unwrap();
    let arguments = format!("run --cluster {} --nemesis pause --seed 0..2 --time-limit 5s", example("memcached"));
    let ended = run(&arguments, out.path());
    assert_eq!(ended.code, 0);
    assert!(ended.said().contains("2 runs: 2 valid"));
}

#[test]
fn a_campaign_finds_and_shrinks_the_bug_of_a_server_of_ones_own() {
    let out = tempfile::tempdir().unwrap();
    let sizes = "--seeds 0..1 --time-limit 3s --canary-runs 1 --candidates 2";
    let arguments = format!("campaign --cluster {} --nemeses partition {sizes}", example("python-store"));
    let ended = run(&arguments, out.path());
    assert_eq!(ended.code, 1);
    let found = std::fs::read_dir(out.path().join("findings")).unwrap().next().unwrap().unwrap().path();
    let replayed = program::ended(program::netsplit().arg("replay").arg(found.join("capsule.json")));
    assert_eq!(replayed.code, 1, "{}", replayed.said());
}

#[test]
fn programs_that_can_not_be_traced_run_in_real_time_and_nothing_promises_a_replay() {
    let folder = tempfile::tempdir().unwrap();
    let store = example("python-store");
    let faults = folder.path().join("schedule.toml");
    std::fs::write(&faults, "[[fault]]\nat = '3500ms'\nfor = '1s'\nisolate = ['n1']\nkind = 'drop'\n").unwrap();
    let arguments = format!("run --cluster {store} --real-time --time-limit 2s --schedule {}", faults.display());
    let ended = run(&arguments, folder.path());
    let said = ended.said();
    assert!(
        said.contains("1 of 1 faults took effect")
            && said.contains("replay  not available: a real-time run cannot be replayed"),
        "{said}"
    );
    let capsule = folder.path().join("latest");
    let report = std::fs::read_to_string(capsule.join("report.html")).unwrap();
    assert!(report.contains("cannot be replayed") && !report.contains("netsplit replay"));
    let shrunk = program::ended(program::netsplit().arg("shrink").arg(&capsule));
    assert!(shrunk.code != 0 && shrunk.stderr.contains("cannot be replayed or shrunk"), "{}", shrunk.stderr);
}
