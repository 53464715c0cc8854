//! Tests additional commands on a running node, and the captured file.

use std::time::Duration;

use tempfile::TempDir;

use super::single_node_engine;
use crate::{
    CAPTURE_DIRECTORY, Engine, Error, Event, ExecEnd, ExecOutcome, InputFile, MAX_EXEC_STDERR_BYTES,
    MAX_EXEC_STDOUT_BYTES, NodeId, Program,
};

fn shell(script: &str) -> Program {
    Program::new("sh").args(["-c", script])
}

/// Starts a node whose main program runs `script`.
fn start_node(script: &str) -> (TempDir, Engine, NodeId) {
    let (dir, mut engine, node) = single_node_engine(1);
    engine.start(node, &shell(script)).unwrap();
    assert_eq!(run_for(&mut engine, 1), []);
    (dir, engine, node)
}

/// Runs the programs for some seconds of virtual time, and returns their events.
fn run_for(engine: &mut Engine, seconds: u64) -> Vec<Event> {
    let end = engine.now() + Duration::from_secs(seconds);
    let mut events = engine.run().unwrap();
    while let Some(next_timer) = engine.next_timer().filter(|&next_timer| next_timer <= end) {
        engine.advance_to(next_timer);
        events.extend(engine.run().unwrap());
    }
    engine.advance_to(end);
    events
}

/// Runs a command for at most one second.
fn exec(engine: &mut Engine, node: NodeId, program: &Program, input_files: &[InputFile]) -> ExecOutcome {
    let id = engine.exec(node, program, input_files).unwrap();
    assert_eq!(run_for(engine, 1), []);
    engine.finish_exec(id).unwrap()
}

fn stdout_of(engine: &mut Engine, node: NodeId, script: &str) -> String {
    String::from_utf8(exec(engine, node, &shell(script), &[]).stdout).unwrap()
}

#[test]
fn a_command_shares_the_files_of_its_node_but_not_the_log() {
    let (_dir, mut engine, node) = start_node("mkdir /work-dir; echo data > /work-dir/file; exec sleep 100");
    let input = InputFile { variable: "INPUT".into(), file_name: "in.txt".into(), contents: b"input\n".to_vec() };
    let program = shell("cat file $INPUT; pwd; echo problem > /dev/stderr; exit 3").current_dir("/work-dir");
    let outcome = exec(&mut engine, node, &program, &[input]);
    assert_eq!(outcome.end, ExecEnd::Exited(3));
    assert_eq!((&*outcome.stdout, &*outcome.stderr), (&b"data\ninput\n/work-dir\n"[..], &b"problem\n"[..]));
    assert!(engine.is_running(node));
    assert_eq!(std::fs::read(engine.output(node)).unwrap(), b"");
    assert_eq!(stdout_of(&mut engine, node, "ls /dev/shm"), "");
}

#[test]
fn a_program_is_found_on_the_path_of_the_node() {
    let (_dir, mut engine, node) =
        start_node("mkdir /tools; printf '#!/bin/sh\\necho $0' > /tools/hi; chmod +x /tools/hi; exec sleep 100");
    assert!(matches!(engine.exec(node, &Program::new("hi"), &[]), Err(Error::NotStarted { .. })));
    assert_eq!(exec(&mut engine, node, &Program::new("hi").env("PATH", "/none:/tools"), &[]).stdout, b"/tools/hi\n");
    assert_eq!(exec(&mut engine, node, &Program::new("./hi").current_dir("/tools"), &[]).stdout, b"./hi\n");
}

#[test]
fn canceling_a_command_kills_its_children_but_exiting_does_not() {
    let (_dir, mut engine, node) = start_node("exec sleep 100");
    let canceled = exec(&mut engine, node, &shell("(sleep 3; touch canceled) & echo started; wait"), &[]);
    assert_eq!((canceled.end, &*canceled.stdout), (ExecEnd::Canceled, &b"started\n"[..]));
    let exited = exec(&mut engine, node, &shell("(sleep 3; /bin/echo late && touch exited) &"), &[]);
    assert_eq!(exited.end, ExecEnd::Exited(0));
    run_for(&mut engine, 5);
    assert_eq!(stdout_of(&mut engine, node, "ls"), "exited\n");
}

#[test]
fn a_command_is_paused_and_killed_with_its_node() {
    let (_dir, mut engine, node) = start_node("exec sleep 100");
    engine.pause(node);
    let [short, long] = ["true", "sleep 50"].map(|script| engine.exec(node, &shell(script), &[]).unwrap());
    run_for(&mut engine, 1);
    assert!(engine.is_exec_running(&short));
    engine.resume(node);
    run_for(&mut engine, 1);
    engine.kill(node).unwrap();
    assert_eq!([short, long].map(|id| engine.finish_exec(id).unwrap().end), [ExecEnd::Exited(0), ExecEnd::NodeKilled]);
}

#[test]
fn a_command_is_not_mistaken_for_a_daemon() {
    let (_dir, mut engine, node) = start_node("sleep 2");
    let _id = engine.exec(node, &shell("sleep 50"), &[]).unwrap();
    assert_eq!(run_for(&mut engine, 2), [Event::Exited { node, status: 0 }]);
}

#[test]
fn long_output_is_truncated() {
    let (_dir, mut engine, node) = start_node("exec sleep 100");
    let outcome = exec(&mut engine, node, &shell("seq 300000; seq 300000 >&2"), &[]);
    let expected = (1..=300_000).map(|number| number.to_string() + "\n").collect::<String>().into_bytes();
    assert!(outcome.is_truncated);
    assert!(outcome.stdout == expected[..MAX_EXEC_STDOUT_BYTES]);
    assert!(outcome.stderr == expected[expected.len() - MAX_EXEC_STDERR_BYTES..]);
}

#[test]
fn input_files_are_not_written_through_a_symbolic_link() {
    let host_dir = tempfile::tempdir().unwrap();
    let script = format!("ln -s {} /dev/shm/netsplit-input-1; exec sleep 100", host_dir.path().display());
    let (_dir, mut engine, node) = start_node(&script);
    let input = InputFile { variable: "INPUT".into(), file_name: "in.txt".into(), contents: b"input".to_vec() };
    assert_eq!(exec(&mut engine, node, &shell("cat $INPUT"), &[input]).stdout, b"input");
    assert_eq!(host_dir.path().read_dir().unwrap().count(), 0);
}

#[test]
fn captured_writes_survive_truncation_removal_and_power_loss() {
    let (_dir, mut engine, node) = single_node_engine(1);
    engine.capture_file("out");
    engine.set_variable("OUT", &format!("{CAPTURE_DIRECTORY}/out"));
    let program = shell("test -f $OUT && echo a > $OUT; rm $OUT; sleep 2; echo b > b; cat b > $OUT; exec sleep 100");
    for _ in 0..2 {
        engine.start(node, &program).unwrap();
        run_for(&mut engine, 3);
        engine.lose_power(node, 0).unwrap();
    }
    let writes = engine.take_captured_writes();
    let writes: Vec<_> = writes.iter().map(|write| (write.time.as_secs(), &*write.bytes)).collect();
    assert_eq!(writes, [(0, &b"a\n"[..]), (2, b"b\n"), (3, b"a\n"), (5, b"b\n")]);
}
