//! Tests that a program that exceeds a limit is killed and named in the error, and that no process outlives its run.

use std::path::Path;
use std::time::{Duration, Instant};

use super::find_program;
use crate::{Bounds, Engine, Error, Machine, Network, Program};

/// Runs a script with tight limits, and returns the error that ends the run.
fn run_until_error(script: &str, cpu_limit: Duration) -> String {
    let python = find_program("python3");
    let dir = tempfile::tempdir().unwrap();
    let bounds = Bounds { threads: 20, memory_bytes: 200 << 20, written_bytes: 10 << 20, silence: cpu_limit };
    let mut engine = Engine::new(1, dir.path(), bounds).unwrap();
    let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
    engine.start(node, &Program::new(python).args(["-c", script])).unwrap();
    let error = loop {
        if let Err(error) = engine.run() {
            break error;
        }
        let next_timer = engine.next_timer().expect("the program goes on until it is ended");
        engine.advance_to(next_timer);
    };
    let pids: Vec<_> = engine.tasks.processes.values().map(|process| process.pid).collect();
    drop(engine);
    assert!(pids.iter().all(|pid| has_exited(pid.as_raw())));
    error.to_string()
}

/// Returns whether a process is a zombie or is gone. The process that inherits a killed process may not have reaped it
/// yet.
fn has_exited(pid: i32) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/stat")).map_or(true, |stat| stat.contains(") Z"))
}

fn assert_run_fails(script: &str, expected: &str) {
    assert_run_fails_with_cpu_limit(Duration::from_secs(20), script, expected);
}

fn assert_run_fails_with_cpu_limit(cpu_limit: Duration, script: &str, expected: &str) {
    let error = run_until_error(script, cpu_limit);
    assert_eq!(error, format!("python3 on `n1` {expected}"));
}

#[test]
fn kills_a_fork_bomb() {
    assert_run_fails("import os\nwhile True: os.fork()", "has more than 20 threads; it was ended");
}

#[test]
fn kills_a_program_that_exceeds_the_memory_limit() {
    assert_run_fails("a = []\nwhile True: a.append(bytes(1 << 20))", "took more than 200 MiB of memory; it was ended");
}

#[test]
fn kills_a_program_that_exceeds_the_write_limit() {
    assert_run_fails("f = open('f', 'w')\nwhile True: f.write('x' * 1000)", "wrote more than 10 MiB; it was ended");
}

#[test]
fn fallocate_counts_toward_the_write_limit() {
    let script = "import os\nfor number in range(9): os.posix_fallocate(os.open(str(number), os.O_CREAT | os.O_RDWR), 0, 9 << 20)";
    assert_run_fails(script, "wrote more than 10 MiB; it was ended");
}

#[test]
fn socket_sends_count_toward_the_write_limit() {
    let python = find_program("python3");
    let dir = tempfile::tempdir().unwrap();
    let bounds = Bounds { written_bytes: 10 << 20, ..Bounds::default() };
    let mut network = Network::new(Engine::new(1, dir.path(), bounds).unwrap(), 1);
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
fn kills_a_program_that_makes_no_system_calls() {
    assert_run_fails_with_cpu_limit(
        Duration::from_secs(1),
        "while True: pass",
        "ran for 1s without a system call; it was ended",
    );
}

#[test]
fn time_advances_for_a_program_that_never_blocks() {
    let python = find_program("python3");
    let script = "import os\nfor _ in range(100_000): os.getppid()";
    let outcome = super::run_to_exit(1, &Program::new(python).args(["-c", script]));
    assert!((50..200).contains(&outcome.exit_time.as_millis()), "{:?}", outcome.exit_time);
}

#[test]
fn reports_a_nondeterministic_system_call_by_name() {
    let script = "import ctypes; ctypes.CDLL(None).syscall(101)";
    assert_run_fails(script, "called `ptrace`, which the engine cannot run deterministically");
}

#[test]
fn reports_the_path_of_a_missing_program() {
    let (_dir, mut engine, node) = super::single_node_engine(1);
    let error = engine.start(node, &Program::new("/no/such/program")).unwrap_err();
    assert!(matches!(&error, Error::NotStarted { program, .. } if program == "/no/such/program"), "{error}");
}

#[test]
fn no_program_survives_an_engine_that_is_killed() {
    const DIR_ENV_VAR: &str = "NETSPLIT_KILLED_ENGINE";
    let python = find_program("python3");
    if let Some(dir) = std::env::var_os(DIR_ENV_VAR) {
        // This branch runs in a child process, and hosts the engine that the test kills.
        let mut engine = Engine::new(1, Path::new(&dir), Bounds::default()).unwrap();
        let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
        let script = "import os, time; os.fork(); time.sleep(1000)";
        engine.start(node, &Program::new(python).args(["-c", script])).unwrap();
        engine.run().unwrap();
        let pids = engine.tasks.processes.values().map(|process| process.pid.to_string()).collect::<Vec<_>>();
        std::fs::write(Path::new(&dir).join("part"), pids.join(" ")).unwrap();
        std::fs::rename(Path::new(&dir).join("part"), Path::new(&dir).join("pids")).unwrap();
        loop {
            std::thread::park();
        }
    }
    let dir = tempfile::tempdir().unwrap();
    let mut engine_process = std::process::Command::new(std::env::current_exe().unwrap());
    let test_name = "tests::bounds::no_program_survives_an_engine_that_is_killed";
    engine_process.args(["--exact", test_name]).env(DIR_ENV_VAR, dir.path()).stdout(std::process::Stdio::null());
    let (mut engine_process, pids) = Engine::between_runs(|| {
        let mut engine_process = engine_process.spawn().unwrap();
        loop {
            match std::fs::read_to_string(dir.path().join("pids")) {
                Ok(pids) => break (engine_process, pids),
                Err(_) => assert!(engine_process.try_wait().unwrap().is_none(), "it ended by itself"),
            }
            std::thread::yield_now();
        }
    });
    engine_process.kill().unwrap();
    engine_process.wait().unwrap();
    let pids: Vec<i32> = pids.split(' ').map(|pid| pid.parse().unwrap()).collect();
    assert_eq!(pids.len(), 2);
    let start = Instant::now();
    while !pids.iter().all(|&pid| has_exited(pid)) {
        assert!(start.elapsed() < Duration::from_secs(10), "{pids:?} live on");
    }
}

#[test]
fn signals_cannot_reach_processes_outside_the_node() {
    let mut host_process = Engine::between_runs(|| std::process::Command::new("sleep").arg("60").spawn()).unwrap();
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
        host_process.id()
    );
    let outcome = super::run_python(&script);
    let exit_status = host_process.try_wait().unwrap();
    host_process.kill().unwrap();
    host_process.wait().unwrap();
    assert_eq!(exit_status, None, "a process outside was ended");
    assert!(outcome.stdout.ends_with("sent\n"));
}
