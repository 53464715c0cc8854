//! Tests that run real programs under the engine. They fail if a program is missing or tracing is forbidden.

mod bounds;
mod busy;
mod calls;
mod direct;
mod faults;
mod interleave;
mod isolation;
mod links;
mod linux;
mod redis;
mod servers;
mod sockets;
mod starts;
mod talk;
mod threads;
mod time;

use std::path::PathBuf;
use std::time::Duration;

use tempfile::TempDir;

use crate::{Bounds, Engine, Event, Machine, NodeId, Program};

/// Returns the path of a program. Panics with an installation hint if the program is missing.
#[track_caller]
fn installed(name: &str) -> PathBuf {
    let folders = ["/usr/bin", "/usr/local/bin", "/bin", "/usr/lib/postgresql/15/bin"];
    let found = folders.iter().map(|folder| PathBuf::from(folder).join(name)).find(|path| path.exists());
    found.unwrap_or_else(|| panic!("this test needs `{name}` in one of {folders:?}; install it with `.ci/install`"))
}

/// An engine with one node.
fn single(seed: u64) -> (TempDir, Engine, NodeId) {
    let folder = tempfile::tempdir().unwrap();
    let mut engine = Engine::new(seed, folder.path(), Bounds::default()).unwrap();
    let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
    (folder, engine, node)
}

/// What one program did until it ended: what it printed and logged, its status, and the time.
#[derive(Debug, PartialEq)]
struct Life {
    printed: String,
    log: String,
    status: i32,
    end: Duration,
    digest: u64,
}

/// Runs a program that needs no network to its end.
fn live(seed: u64, program: &Program) -> Life {
    let (_folder, mut engine, node) = single(seed);
    engine.start(node, program).unwrap();
    let mut printed = Vec::new();
    loop {
        for event in engine.run().unwrap() {
            match event {
                Event::Printed { bytes, .. } => printed.extend(bytes),
                Event::Exited { status, .. } => {
                    let log = std::fs::read_to_string(engine.folder(node).join("log")).unwrap();
                    let printed = String::from_utf8(printed).unwrap();
                    return Life { printed, log, status, end: engine.now(), digest: engine.digest() };
                }
                _ => {}
            }
        }
        let next = engine.next_timer().expect("a running program has a pending timer");
        engine.advance_to(next);
    }
}

/// What a Python script prints in two runs of one seed, which must be equal.
fn python(script: &str) -> Life {
    let python = installed("python3");
    let program = Program::new(python).args(["-c", script]).talks();
    let life = live(1, &program);
    assert_eq!(life, live(1, &program));
    assert_eq!((life.status, &*life.log), (0, ""));
    life
}
