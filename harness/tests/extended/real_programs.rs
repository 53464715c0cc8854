//! End-to-end tests for clusters of real programs. A test fails if a program is missing or cannot be traced.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::path::Path;

use netsplit_programs::servers::BUILT_IN_CLUSTERS;

use crate::program::{self, CommandOutput};

/// Returns the path of the named example's config file.
fn example_config_path(name: &str) -> String {
    format!("{}/examples/{name}/netsplit.toml", env!("CARGO_MANIFEST_DIR"))
}

/// Runs netsplit in the output directory `out_dir`, so that it does not pick up this package's regression capsules.
/// Panics if a program is missing or cannot be traced.
fn run_netsplit_in_dir(arguments: &str, out_dir: &Path) -> CommandOutput {
    let result = program::run_to_completion(
        program::netsplit().args(arguments.split(' ')).arg("--out").arg(out_dir).current_dir(out_dir),
    );
    let setup_error_messages = ["needs ptrace", "is not installed", "needs native x86-64 Linux"];
    assert!(!setup_error_messages.iter().any(|problem| result.stderr.contains(problem)), "{}", result.stderr);
    println!("{arguments}\n{}", result.combined_output());
    result
}

/// Panics unless the programs of a built-in server are installed.
#[track_caller]
fn require_server(system: &str) {
    let server = BUILT_IN_CLUSTERS.iter().find(|server| server.name == system).expect("the server is built in");
    if let Some(program) = server.first_missing_dependency() {
        panic!("this test needs `{program}`; install it with `.ci/install`");
    }
}

/// Runs a built-in server and returns netsplit's exit code. Panics if the server is not installed.
fn run_builtin_server(system: &str, arguments: &str) -> i32 {
    require_server(system);
    let out_dir = tempfile::tempdir().expect("a temporary directory can be created");
    run_netsplit_in_dir(&format!("run {system} --time-limit 8s --no-shrink {arguments}"), out_dir.path()).code
}

#[track_caller]
fn assert_exit_code(system: &str, arguments: &str, expected_exit_code: i32) {
    assert_eq!(run_builtin_server(system, arguments), expected_exit_code, "{system}");
}

#[test]
fn redis_loses_unsynced_writes_on_power_loss() {
    assert_exit_code("redis-server", "--workload set --nemesis power-loss --seeds 0..2", 0);
    assert_exit_code("redis-server-everysec", "--workload set --nemesis power-loss --seeds 0..2", 1);
}

/// A schedule that isolates the initial master for long enough to cause a failover.
const ISOLATE_MASTER_SCHEDULE: &str = "[[fault]]\nat = '14s'\nfor = '7s'\nisolate = ['n1']\nkind = 'drop'\n";

#[test]
fn redis_loses_acknowledged_writes_at_a_failover() {
    let dir = tempfile::tempdir().unwrap();
    let schedule_path = dir.path().join("schedule.toml");
    std::fs::write(&schedule_path, ISOLATE_MASTER_SCHEDULE).unwrap();
    assert_exit_code("redis-sentinel", &format!("--schedule {} --seeds 0..2", schedule_path.display()), 1);
    assert_exit_code("redis-cluster", &format!("--schedule {} --seed 0", schedule_path.display()), 1);
}

const POWER_LOSS_SCHEDULE: &str =
    "[[fault]]\nat = '15s'\nfor = '1s'\npower-loss = ['n1', 'n2', 'n3']\ntorn_permille = 0\n";

/// A duplicate response must not acknowledge the next message, because that message would then appear to be lost.
#[test]
fn nats_client_does_not_match_a_duplicate_response_to_a_later_request() {
    let fake_server_script = r#"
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
    let client_path = concat!(env!("CARGO_MANIFEST_DIR"), "/programs/src/servers/nats.py");
    let stdout = program::run_to_completion(std::process::Command::new("/usr/bin/python3").args([
        "-c",
        fake_server_script,
        client_path,
    ]))
    .stdout;
    assert_eq!(stdout.lines().map(|line| line.contains("\"ok\"")).collect::<Vec<_>>(), [true, false], "{stdout}");
}

#[test]
fn report_tries_the_fixed_variant_of_a_built_in_server() {
    let out_dir = tempfile::tempdir().unwrap();
    let fault = "[[fault]]\nat = '3800ms'\nfor = '100ms'\npower-loss = 'n1'\ntorn_permille = 0\n";
    std::fs::write(out_dir.path().join("faults.toml"), fault).unwrap();
    let arguments = "run redis-server-everysec --schedule faults.toml --time-limit 1s --rate 20 --no-shrink";
    let result = run_netsplit_in_dir(arguments, out_dir.path());
    let report = std::fs::read_to_string(out_dir.path().join("latest/report.md")).unwrap();
    assert!(
        result.code == 1
            && report
                .contains("On `redis-server`, which has this fix, the same operations and faults cause no violation"),
        "{report}"
    );
}

#[test]
fn nats_loses_acknowledged_writes_on_power_loss_and_the_capsule_includes_the_client() {
    require_server("nats");
    let (out_dir, replay_dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    std::fs::write(out_dir.path().join("faults.toml"), POWER_LOSS_SCHEDULE).unwrap();
    let arguments = "run nats --schedule faults.toml --time-limit 4s --date 2026-12-24 --no-shrink";
    let result = run_netsplit_in_dir(arguments, out_dir.path());
    assert_eq!(result.code, 1);
    let capsule_path = out_dir.path().join("latest/capsule.json");
    let replay_result =
        program::run_to_completion(program::netsplit().arg("replay").arg(capsule_path).current_dir(replay_dir.path()));
    assert_eq!(replay_result.code, 1, "{}", replay_result.combined_output());
}

#[test]
fn postgres_standby_serves_stale_reads() {
    assert_exit_code("postgres-standby", "--nemesis partition --seed 0", 1);
}

#[test]
fn etcd_is_linearizable_and_its_serializable_reads_are_stale() {
    assert_exit_code("etcd", "--nemesis partition --seeds 0..2", 0);
    assert_exit_code("etcd-serializable", "--nemesis partition --seeds 0..2", 1);
}

#[test]
fn postgres_provides_the_configured_isolation_level() {
    assert_exit_code("postgres", "--nemesis crash --seed 0", 0);
    assert_exit_code("postgres-read-committed", "--nemesis none --seed 0", 1);
}

#[test]
fn program_that_exchanges_json_can_act_as_a_client() {
    let out_dir = tempfile::tempdir().unwrap();
    let arguments = format!("run {} --nemesis pause --seeds 0..2 --time-limit 5s", example_config_path("memcached"));
    let result = run_netsplit_in_dir(&arguments, out_dir.path());
    assert_eq!(result.code, 0);
    assert!(result.combined_output().contains("2 runs: 2 valid"));
}

#[test]
fn campaign_finds_and_shrinks_a_bug_in_a_custom_server() {
    let out_dir = tempfile::tempdir().unwrap();
    let size_args = "--seeds 0..1 --time-limit 3s --canary-runs 1 --candidates 2";
    let arguments = format!("campaign {} --nemeses partition {size_args}", example_config_path("python-store"));
    let result = run_netsplit_in_dir(&arguments, out_dir.path());
    assert_eq!(result.code, 1);
    let finding_dir = std::fs::read_dir(out_dir.path().join("findings")).unwrap().next().unwrap().unwrap().path();
    let replay_result =
        program::run_to_completion(program::netsplit().arg("replay").arg(finding_dir.join("capsule.json")));
    assert_eq!(replay_result.code, 1, "{}", replay_result.combined_output());
}

#[test]
fn real_time_run_injects_faults_and_does_not_offer_replay() {
    let dir = tempfile::tempdir().unwrap();
    let config_path = example_config_path("python-store");
    let schedule_path = dir.path().join("schedule.toml");
    std::fs::write(&schedule_path, "[[fault]]\nat = '3500ms'\nfor = '1s'\nisolate = ['n1']\nkind = 'drop'\n").unwrap();
    let arguments = format!("run {config_path} --real-time --time-limit 2s --schedule {}", schedule_path.display());
    let result = run_netsplit_in_dir(&arguments, dir.path());
    let output = result.combined_output();
    assert!(
        output.contains("), 1 fault,") && output.contains("replay  not available: a real-time run cannot be replayed"),
        "{output}"
    );
    let run_dir = dir.path().join("latest");
    let report = std::fs::read_to_string(run_dir.join("report.html")).unwrap();
    assert!(report.contains("cannot be replayed") && !report.contains("netsplit replay"));
    let shrink_result = program::run_to_completion(program::netsplit().arg("shrink").arg(&run_dir));
    assert!(
        shrink_result.code != 0 && shrink_result.stderr.contains("cannot be replayed or shrunk"),
        "{}",
        shrink_result.stderr
    );
}

/// Logs why it has started and how many writes its disk has, and then counts further writes there.
const COUNTING_SERVER: &str = r#"
import http.server, os
log = open("writes", "ab", buffering=0)
print("start:", os.environ.get("NETSPLIT_START_REASON"), log.tell(), flush=True)
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(404)
    def do_PUT(self):
        log.write(b".")
        os.fsync(log.fileno())
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_): pass
http.server.HTTPServer(("", 80), Handler).serve_forever()
"#;

#[test]
fn a_program_gets_the_reason_for_its_new_disk() {
    let dir = tempfile::tempdir().unwrap();
    let config = "nodes = 1\ncommand = '/usr/bin/python3 {here}/server.py'\n\
                  [registers]\nwrite = { put = '/{key}/{value}' }\nread = { get = '/{key}' }\n";
    std::fs::write(dir.path().join("netsplit.toml"), config).unwrap();
    std::fs::write(dir.path().join("server.py"), COUNTING_SERVER).unwrap();

    let faults =
        "--fault restore=n1,at=5s,for=3s --fault crash=n1,at=10s,for=100ms --fault replace=n1,at=12s,for=100ms";
    run_netsplit_in_dir(&format!("run netsplit.toml --duration 11s --rate 20 --no-shrink {faults}"), dir.path());

    let log = std::fs::read_to_string(dir.path().join("latest/log.txt")).unwrap();
    let starts = log.lines().filter_map(|line| line.split_once("start: ")?.1.split_once(' '));
    let (reasons, counts): (Vec<&str>, Vec<u32>) =
        starts.map(|(reason, count)| (reason, count.parse::<u32>().unwrap())).unzip();
    assert_eq!(reasons, ["None", "restore", "None", "replacement"]);

    // Up to ten writes arrive per second from 3 s on, and the backup has only those of the first two seconds.
    assert!((5..30).contains(&counts[1]) && counts[2] > counts[1] && counts[3] == 0, "{counts:?}");
}
