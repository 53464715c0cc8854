//! A small store of links in Python, three nodes under all kinds of faults.

use std::process::Command;

use netsplit_nemesis::{CutKind, DiskTrouble, Fault, Schedule, Skew};
use netsplit_processes::Engine;
use serde_json::json;

use super::{PYTHON, SERVES, case, require, step, store};
use netsplit_core::capsule::digest;
use netsplit_core::judge::{Overall, judge};
use netsplit_core::simulate::{log, run};

/// Set in the process that runs the case for a test in another one.
const ALONE: &str = "NETSPLIT_TEST_ALONE";

fn every_kind() -> Schedule {
    let on = |host: &str| vec![host.to_owned().into()];
    let sides = vec![vec!["n1".into()], vec!["n2".into()]];
    vec![
        step(1, 500, 700, Fault::Crash { hosts: on("n1") }),
        step(2, 1500, 500, Fault::Cut { kind: CutKind::Drop, sides: sides.clone() }),
        step(3, 2500, 500, Fault::Cut { kind: CutKind::Stall, sides }),
        step(4, 3500, 400, Fault::Pause { hosts: on("n3") }),
        step(5, 4200, 500, Fault::PowerLoss { hosts: on("n1"), torn_permille: 500 }),
        step(6, 5000, 800, Fault::Skew { hosts: on("n2"), clock: Skew::Jump(60_000) }),
        step(7, 5200, 600, Fault::Disk { hosts: on("n1"), trouble: DiskTrouble::Slow(50) }),
    ]
}

#[test]
fn a_store_of_programs_is_linearizable_and_its_runs_are_equal() {
    require(PYTHON);
    let case = store(7, every_kind());
    let (one, two) = (run(&case).unwrap(), run(&case).unwrap());
    println!("{}", one.log);
    let results = judge(&case, &one);
    assert_eq!(results.overall, Overall::Valid, "{results:?}");
    assert!(results.stats.overall.ok > 100, "{:?}", results.stats.overall);
    assert!(digest::history(&one) == digest::history(&two), "the histories differ");
    assert!(one.record == two.record, "the messages differ");
    assert!(one.log == two.log, "the logs differ");
}

#[test]
fn a_run_in_another_process_is_equal() {
    require(PYTHON);
    let digest = digest::of(&run(&store(2, every_kind())).unwrap());
    if std::env::var_os(ALONE).is_some() {
        return println!("digest {digest}");
    }
    let mut other = Command::new(std::env::current_exe().unwrap());
    other.args(["--exact", "--nocapture", "links::a_run_in_another_process_is_equal"]);
    other.env(ALONE, "1").stdout(std::process::Stdio::piped());
    let other = Engine::between_runs(|| other.spawn()).unwrap().wait_with_output().unwrap();
    let said = String::from_utf8_lossy(&other.stdout);
    assert!(said.contains(&format!("digest {digest}")), "{said}");
}

/// After a second n2 sends n3 100 kB over a connection, and as much in datagrams. n3 says what it has.
const FLOODS: &str = r"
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
fn a_narrow_link_passes_bytes_little_by_little_and_all_the_rest_when_it_is_healed() {
    require(PYTHON);
    let floods = json!({ "command": [PYTHON, "-c", FLOODS, "{name}", "{n3}"] });
    let narrow = step(1, 500, 2000, Fault::Throttle { hosts: vec!["n3".to_owned().into()], bytes_per_s: 2000 });
    let described = json!({ "command": SERVES, "node": { "n2": floods, "n3": floods } });
    let recording = run(&case(3, vec![narrow], &described)).unwrap();
    for (text, from_ms) in [("the first bytes", 1700), ("all of the stream", 2500), ("all datagrams", 2500)] {
        let at = log::lines(&recording.log).find(|line| line.text == text).map(|line| line.at.as_millis());
        assert!(at.is_some_and(|at| (from_ms..from_ms + 100).contains(&at)), "{text}: {at:?} ms");
    }
}
