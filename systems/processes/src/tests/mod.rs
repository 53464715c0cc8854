//! Tests that run real programs under the engine. They fail if a program is missing or tracing is forbidden.

mod bounds;
mod busy;
mod calls;
mod direct;
mod exec;
mod faults;
mod interleave;
mod isolation;
mod links;
mod linux;
mod redis;
mod servers;
mod sockets;
mod starts;
mod stdio;
mod threads;
mod time;

use std::path::PathBuf;
use std::time::Duration;

use tempfile::TempDir;

use crate::{Bounds, Engine, Event, Machine, NodeId, Program};

/// Returns the path of a program. Panics with an installation hint if the program is missing.
#[track_caller]
fn find_program(name: &str) -> PathBuf {
    let mut dirs = ["/usr/bin", "/usr/local/bin", "/bin"].map(PathBuf::from).to_vec();
    let postgres_versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    dirs.extend(postgres_versions.map(|version| version.path().join("bin")));

    let program_path = dirs.iter().map(|dir| dir.join(name)).find(|path| path.exists());
    program_path.unwrap_or_else(|| panic!("this test needs `{name}` in one of {dirs:?}; install it with `.ci/install`"))
}

/// Creates an engine with one node in a temporary directory.
fn single_node_engine(seed: u64) -> (TempDir, Engine, NodeId) {
    let dir = tempfile::tempdir().unwrap();
    let mut engine = Engine::new(seed, dir.path(), Bounds::default()).unwrap();
    let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
    (dir, engine, node)
}

/// The result of running one program to completion: its output, its log, its exit status, its exit time and the run's
/// digest.
#[derive(Debug, PartialEq)]
struct ProgramOutcome {
    stdout: String,
    log: String,
    status: i32,
    exit_time: Duration,
    digest: u64,
}

/// Runs a program to completion on a single node without a network.
fn run_to_exit(seed: u64, program: &Program) -> ProgramOutcome {
    let (_dir, mut engine, node) = single_node_engine(seed);
    engine.start(node, program).unwrap();
    let mut stdout = Vec::new();
    loop {
        for event in engine.run().unwrap() {
            match event {
                Event::Printed { bytes, .. } => stdout.extend(bytes),
                Event::Exited { status, .. } => {
                    let log = std::fs::read_to_string(engine.node_dir(node).join("log")).unwrap();
                    let stdout = String::from_utf8(stdout).unwrap();
                    return ProgramOutcome { stdout, log, status, exit_time: engine.now(), digest: engine.digest() };
                }
                _ => {}
            }
        }
        let next_timer = engine.next_timer().expect("a running program has a pending timer");
        engine.advance_to(next_timer);
    }
}

/// Runs a Python script twice with the same seed, and returns the result. Asserts that both runs succeed and are
/// identical.
fn run_python(script: &str) -> ProgramOutcome {
    let python = find_program("python3");
    let program = Program::new(python).args(["-c", script]).piped_stdio();
    let outcome = run_to_exit(1, &program);
    assert_eq!(outcome, run_to_exit(1, &program));
    assert_eq!((outcome.status, &*outcome.log), (0, ""));
    outcome
}
