//! Tests a small three-node link store, written in Python, under many kinds of faults.

use std::process::Command;

use netsplit_core::capsule::digest;
use netsplit_core::judge::{Overall, check_run};
use netsplit_core::simulate::run;
use netsplit_nemesis::{CutKind, DiskFaultKind, Fault, Schedule, Skew};
use netsplit_processes::Engine;
use serde_json::json;

use super::{PYTHON, STORE_COMMAND, build_case, fault_step, require_program, store_case};

/// The environment variable that marks the child process of the cross-process test.
const CHILD_ENV_VAR: &str = "NETSPLIT_TEST_ALONE";

fn mixed_fault_schedule() -> Schedule {
    let targets = |host: &str| vec![host.to_owned().into()];
    let sides = vec![vec!["n1".into()], vec!["n2".into()]];
    vec![
        fault_step(1, 500, 700, Fault::Crash { hosts: targets("n1") }),
        fault_step(2, 1500, 500, Fault::Cut { kind: CutKind::Drop, sides: sides.clone() }),
        fault_step(3, 2500, 500, Fault::Cut { kind: CutKind::Stall, sides }),
        fault_step(4, 3500, 400, Fault::Pause { hosts: targets("n3") }),
        fault_step(5, 4200, 500, Fault::PowerLoss { hosts: targets("n1"), torn_permille: 500 }),
        fault_step(6, 5000, 800, Fault::Skew { hosts: targets("n2"), clock: Skew::Jump(60_000) }),
        fault_step(7, 5200, 600, Fault::Disk { hosts: targets("n1"), trouble: DiskFaultKind::Slow(50) }),
    ]
}

#[test]
fn store_is_linearizable_and_deterministic() {
    require_program(PYTHON);
    let case = store_case(7, mixed_fault_schedule());
    let (first_run, second_run) = (run(&case).unwrap(), run(&case).unwrap());
    println!("{}", first_run.log);
    let results = check_run(&case, &first_run);
    assert_eq!(results.overall, Overall::Valid, "{results:?}");
    assert!(results.stats.overall.ok > 100, "{:?}", results.stats.overall);
    assert!(digest::canonical_history(&first_run) == digest::canonical_history(&second_run), "the histories differ");
    assert!(first_run.record == second_run.record, "the messages differ");
    assert!(first_run.log == second_run.log, "the logs differ");
}

#[test]
fn a_run_in_another_process_is_equal() {
    require_program(PYTHON);
    let digest = digest::compute(&run(&store_case(2, mixed_fault_schedule())).unwrap());
    if std::env::var_os(CHILD_ENV_VAR).is_some() {
        return println!("digest {digest}");
    }
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", "--nocapture", "links::a_run_in_another_process_is_equal"]);
    child.env(CHILD_ENV_VAR, "1").stdout(std::process::Stdio::piped());
    let child = Engine::between_runs(|| child.spawn()).unwrap().wait_with_output().unwrap();
    let stdout = String::from_utf8_lossy(&child.stdout);
    assert!(stdout.contains(&format!("digest {digest}")), "{stdout}");
}

/// After one second, n2 sends n3 100 kB over a TCP connection and another 100 kB in datagrams. n3 logs its progress.
const BULK_TRANSFER_SCRIPT: &str = r"
import socket, sys, time
datagrams = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
if sys.argv[1] == 'n2':
    time.sleep(1)
    stream = socket.create_connection((sys.argv[2], 7))
    for _ in range(100): stream.sendall(bytes(1000))
    time.sleep(0.1)
    for _ in range(10): datagrams.sendto(bytes(10000), (sys.argv[2], 7))
else:
    datagrams.bind(('', 7))
    stream = socket.create_server(('', 7)).accept()[0].makefile('rb')
    stream.read(1000)
    print('the first bytes', flush=True)
    stream.read(99000)
    print('all of the stream', flush=True)
    for _ in range(10): datagrams.recv(10000)
    print('all datagrams', flush=True)
time.sleep(1000)
";

#[test]
fn throttled_link_delivers_slowly_and_flushes_when_healed() {
    require_program(PYTHON);
    let bulk_transfer_node = json!({ "command": [PYTHON, "-c", BULK_TRANSFER_SCRIPT, "{name}", "{n3}"] });
    let throttle = fault_step(1, 500, 2000, Fault::Throttle { hosts: vec!["n3".to_owned().into()], bytes_per_s: 2000 });
    let config = json!({ "command": STORE_COMMAND, "node": { "n2": bulk_transfer_node, "n3": bulk_transfer_node } });
    let recording = run(&build_case(3, vec![throttle], &config)).unwrap();
    for (text, earliest_ms) in [("the first bytes", 1700), ("all of the stream", 2500), ("all datagrams", 2500)] {
        let logged_ms = recording.log.host_lines().find(|line| line.text == text).map(|line| line.time.as_millis());
        assert!(
            logged_ms.is_some_and(|logged_ms| (earliest_ms..earliest_ms + 100).contains(&logged_ms)),
            "{text}: {logged_ms:?} ms"
        );
    }
}
