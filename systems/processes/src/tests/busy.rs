//! Tests behavior on a busy host, where the watchdog's interruptions arrive late. Those interruptions must not change a
//! run.

use std::path::Path;
use std::time::Duration;

use super::linux::build_command_line;
use super::{find_program, run_to_exit, single_node_engine};
use crate::engine::stop_thread;
use crate::{Bounds, Event, Program};

/// A script that makes more system calls than fit into one turn, including many calls that a signal can interrupt.
const THREADED_SCRIPT: &str = "
import os, threading, time
seen = []
def work(name):
    for step in range(40):
        seen.append(name)
        os.stat('/')
    if name % 4 == 0 and os.fork() == 0: os._exit(name)
threads = [threading.Thread(target=work, args=(name,)) for name in range(12)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(seen, [os.wait() for _ in range(3)], time.monotonic())";

#[test]
fn watchdog_interruptions_do_not_change_system_calls() {
    let python = find_program("python3");
    let run_script = |inject_interrupts: bool| {
        let (dir, mut engine, node) = single_node_engine(1);
        if inject_interrupts {
            engine.watchdog.inject_interrupts();
        }
        engine.start(node, &Program::new(&python).args(["-c", THREADED_SCRIPT])).unwrap();
        while engine.is_running(node) {
            engine.run().unwrap();
            let next_timer = engine.next_timer().unwrap_or(engine.now());
            engine.advance_to(next_timer);
        }
        (std::fs::read_to_string(dir.path().join("n1/log")).unwrap(), engine.take_calls(node))
    };
    assert_eq!(run_script(true), run_script(false));
}

#[test]
fn a_blocking_call_survives_a_watchdog_interruption() {
    let python = find_program("python3");
    let script = "
import ctypes, select, time
poll = select.epoll()
print(ctypes.CDLL(None).epoll_wait(poll.fileno(), ctypes.create_string_buffer(12), 1, 5000), round(time.monotonic()))";
    let (dir, mut engine, node) = single_node_engine(1);
    engine.start(node, &Program::new(python).args(["-u", "-c", script])).unwrap();
    assert_eq!(engine.run().unwrap(), []);
    // Simulate a `SIGSTOP` that is pending for a blocked thread when another signal makes the engine search for a
    // recipient.
    engine.tasks.threads.values().for_each(|thread| stop_thread(thread.tid));
    for process in engine.tasks.processes.keys().copied().collect::<Vec<_>>() {
        engine.signals.mark_maybe_pending(process);
    }
    while engine.is_running(node) {
        engine.run().unwrap();
        let next_timer = engine.next_timer().unwrap_or(engine.now());
        engine.advance_to(next_timer);
    }
    let log = std::fs::read_to_string(dir.path().join("n1/log")).unwrap();
    assert!(log.starts_with("0 ") && engine.now() >= Duration::from_secs(5), "{log}");
}

#[test]
fn a_counting_spin_loop_yields_deterministically() {
    let dir = tempfile::tempdir().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/counted_spin.c");
    let command_line = build_command_line(&source, dir.path());
    for _ in 0..3 {
        assert_eq!(run_to_exit(1, &Program::new(&command_line[0]).piped_stdio()).stdout, "at 199 after some rounds\n");
    }
}

/// Runs one loop of `long_loops.c`. Returns its output, and whether the engine reported a nondeterministic preemption.
fn run_loop(loop_name: &str, cpu_limit: Duration) -> (String, bool) {
    let dir = tempfile::tempdir().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/long_loops.c");
    let command_line = build_command_line(&source, dir.path());
    let (_dir, mut engine, node) = single_node_engine(1);
    engine.limits.silence = cpu_limit;
    engine.start(node, &Program::new(&command_line[0]).args([loop_name])).unwrap();
    let mut preemption_reported = false;
    while engine.is_running(node) {
        preemption_reported |= engine.run().unwrap().iter().any(|event| matches!(event, Event::Lacks { .. }));
        let next_timer = engine.next_timer().unwrap_or(engine.now());
        engine.advance_to(next_timer);
    }
    (std::fs::read_to_string(engine.output(node)).unwrap(), preemption_reported)
}

#[test]
fn a_loop_that_only_another_thread_can_end_yields() {
    for loop_name in ["register counter", "memory counter", "branching counter"] {
        let outcome = run_loop(loop_name, Bounds::default().silence);
        assert_eq!(outcome, ("stop: 1\n".to_owned(), false), "{loop_name}");
    }
}

#[test]
fn a_computation_is_not_preempted() {
    for loop_name in ["floating point", "slow bits", "bounded spin"] {
        let outcome = run_loop(loop_name, Bounds::default().silence);
        assert_eq!(outcome, ("stop: 0\n".to_owned(), false), "{loop_name}");
    }
}

#[test]
fn preemption_as_the_last_resort_is_reported() {
    let outcome = run_loop("tested counter", Duration::from_millis(200));
    assert_eq!(outcome, ("stop: 1\n".to_owned(), true));
}
