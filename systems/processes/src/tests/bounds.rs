//! What passes a bound is ended and named, and nothing survives its run.

use std::path::Path;
use std::time::{Duration, Instant};

use super::installed;
use crate::{Bounds, Engine, Error, Machine, Network, Program};

/// How a run of this script ends that has narrow bounds.
fn end_of(script: &str, silence: Duration) -> String {
    let python = installed("python3");
    let folder = tempfile::tempdir().unwrap();
    let bounds = Bounds { threads: 20, memory_bytes: 200 << 20, written_bytes: 10 << 20, silence };
    let mut engine = Engine::new(1, folder.path(), bounds).unwrap();
    let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
    engine.start(node, &Program::new(python).args(["-c", script])).unwrap();
    let error = loop {
        if let Err(error) = engine.run() {
            break error;
        }
        let next = engine.next_timer().expect("the program goes on until it is ended");
        engine.advance_to(next);
    };
    let pids: Vec<_> = engine.tasks.processes.values().map(|process| process.pid).collect();
    drop(engine);
    assert!(pids.iter().all(|pid| is_zombie(pid.as_raw())));
    error.to_string()
}

/// Whoever inherits a killed process may not have buried it yet.
fn is_zombie(pid: i32) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/stat")).map_or(true, |state| state.contains(") Z"))
}

fn check(script: &str, wanted: &str) {
    check_after(Duration::from_secs(20), script, wanted);
}

fn check_after(silence: Duration, script: &str, wanted: &str) {
    let error = end_of(script, silence);
    assert_eq!(error, format!("python3 on `n1` {wanted}"));
}

#[test]
fn a_program_that_forks_without_end_is_ended() {
    check("import os\nwhile True: os.fork()", "has more than 20 threads; it was ended");
}

#[test]
fn a_program_that_takes_memory_without_end_is_ended() {
    check("a = []\nwhile True: a.append(bytes(1 << 20))", "took more than 200 MiB of memory; it was ended");
}

#[test]
fn a_program_that_writes_without_end_is_ended() {
    check("f = open('f', 'w')\nwhile True: f.write('x' * 1000)", "wrote more than 10 MiB; it was ended");
}

#[test]
fn a_program_that_reserves_disks_without_end_is_ended() {
    let script = "import os\nfor number in range(9): os.posix_fallocate(os.open(str(number), os.O_CREAT | os.O_RDWR), 0, 9 << 20)";
    check(script, "wrote more than 10 MiB; it was ended");
}

#[test]
fn a_program_that_sends_without_end_is_ended() {
    let python = installed("python3");
    let folder = tempfile::tempdir().unwrap();
    let bounds = Bounds { written_bytes: 10 << 20, ..Bounds::default() };
    let mut network = Network::new(Engine::new(1, folder.path(), bounds).unwrap(), 1);
    let node = network.add_node("n1", [10, 0, 0, 1]).unwrap();
    let script = "import socket\npeer = socket.create_server(('0.0.0.0', 80)).accept()[0]\nwhile True: peer.sendall(bytes(1 << 16))";
    network.engine.start(node, &Program::new(python).args(["-c", script])).unwrap();
    assert!(network.next(Duration::ZERO).unwrap().is_some());
    network.dial([10, 0, 1, 1].into(), "10.0.0.1:80".parse().unwrap());
    let error = loop {
        if let Err(error) = network.next(Duration::from_secs(9)) {
            break error;
        }
    };
    assert_eq!(error.to_string(), "python3 on `n1` wrote more than 10 MiB; it was ended");
}

#[test]
fn a_program_that_never_calls_the_system_is_ended() {
    check_after(Duration::from_secs(1), "while True: pass", "ran for 1s without a system call; it was ended");
}

#[test]
fn time_passes_for_a_program_that_never_waits() {
    let python = installed("python3");
    let script = "import os\nfor _ in range(100_000): os.getppid()";
    let life = super::live(1, &Program::new(python).args(["-c", script]));
    assert!((50..200).contains(&life.end.as_millis()), "{:?}", life.end);
}

#[test]
fn a_call_that_cannot_be_repeated_ends_the_run_with_its_name() {
    let script = "import ctypes; ctypes.CDLL(None).syscall(101)";
    check(script, "called `ptrace`, which the engine cannot run deterministically");
}

#[test]
fn a_program_that_is_missing_is_named() {
    let (_folder, mut engine, node) = super::single(1);
    let error = engine.start(node, &Program::new("/no/such/program")).unwrap_err();
    assert!(matches!(&error, Error::NotStarted { program, .. } if program == "/no/such/program"), "{error}");
}

#[test]
fn no_program_survives_an_engine_that_is_killed() {
    const FOLDER: &str = "NETSPLIT_KILLED_ENGINE";
    let python = installed("python3");
    if let Some(folder) = std::env::var_os(FOLDER) {
        // the engine that is killed, in a process of its own
        let mut engine = Engine::new(1, Path::new(&folder), Bounds::default()).unwrap();
        let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
        let script = "import os, time; os.fork(); time.sleep(1000)";
        engine.start(node, &Program::new(python).args(["-c", script])).unwrap();
        engine.run().unwrap();
        let pids = engine.tasks.processes.values().map(|process| process.pid.to_string()).collect::<Vec<_>>();
        std::fs::write(Path::new(&folder).join("part"), pids.join(" ")).unwrap();
        std::fs::rename(Path::new(&folder).join("part"), Path::new(&folder).join("pids")).unwrap();
        loop {
            std::thread::park();
        }
    }
    let folder = tempfile::tempdir().unwrap();
    let mut victim = std::process::Command::new(std::env::current_exe().unwrap());
    let name = "tests::bounds::no_program_survives_an_engine_that_is_killed";
    victim.args(["--exact", name]).env(FOLDER, folder.path()).stdout(std::process::Stdio::null());
    let (mut victim, pids) = Engine::between_runs(|| {
        let mut victim = victim.spawn().unwrap();
        loop {
            match std::fs::read_to_string(folder.path().join("pids")) {
                Ok(pids) => break (victim, pids),
                Err(_) => assert!(victim.try_wait().unwrap().is_none(), "it ended by itself"),
            }
            std::thread::yield_now();
        }
    });
    victim.kill().unwrap();
    victim.wait().unwrap();
    let pids: Vec<i32> = pids.split(' ').map(|pid| pid.parse().unwrap()).collect();
    assert_eq!(pids.len(), 2);
    let start = Instant::now();
    while !pids.iter().all(|&pid| is_zombie(pid)) {
        assert!(start.elapsed() < Duration::from_secs(10), "{pids:?} live on");
    }
}

#[test]
fn no_signal_leaves_the_node() {
    let mut outside = Engine::between_runs(|| std::process::Command::new("sleep").arg("60").spawn()).unwrap();
    let script = format!(
        "
import os, signal
signal.signal(signal.SIGTERM, signal.SIG_IGN)
for target in {}, 1, os.getppid():
    try: os.kill(target, signal.SIGTERM)
    except OSError as error: print(error.strerror)
for everybody in lambda: os.kill(-1, signal.SIGTERM), lambda: os.kill(0, signal.SIGTERM), lambda: os.killpg(os.getpgrp(), signal.SIGTERM):
    try: everybody()
    except OSError as error: print(error.strerror)
print('sent')",
        outside.id()
    );
    let life = super::python(&script);
    let ended = outside.try_wait().unwrap();
    outside.kill().unwrap();
    outside.wait().unwrap();
    assert_eq!(ended, None, "a process outside was ended");
    assert!(life.printed.ends_with("sent\n"));
}
