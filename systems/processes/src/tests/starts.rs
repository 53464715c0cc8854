//! Tests that starting a program does not depend on the calling process's other threads and descriptors.

use std::fs::File;
use std::os::fd::AsRawFd;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sys::resource::{Resource, getrlimit, setrlimit};

use super::{run_python, run_to_exit, single_node_engine};
use crate::{Engine, Program};

#[test]
fn spawning_on_another_thread_does_not_disturb_a_run() {
    let script = "
import os, threading
for _ in range(500):
    reader, writer = os.pipe()
    thread = threading.Thread(target=lambda: os.read(reader, 1) and os.read(reader, 1))
    thread.start()
    os.write(writer, b'x')
    # the thread waits for this end
    os.close(writer)
    thread.join()
    os.close(reader)";
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while !is_done.load(Ordering::Relaxed) {
                let (_dir, mut engine, node) = single_node_engine(1);
                engine.start(node, &Program::new("/bin/true")).unwrap();
            }
        });
        let result = std::panic::catch_unwind(|| run_python(script));
        is_done.store(true, Ordering::Relaxed);
        result.unwrap();
    });
}

/// Descriptor numbers are shared by all tests of a process, so this test runs itself again in a new process.
#[test]
fn nodes_start_whichever_descriptors_the_caller_has_open() {
    const CHILD_ENV_VAR: &str = "NETSPLIT_TEST_ALONE";
    if std::env::var_os(CHILD_ENV_VAR).is_none() {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", "tests::starts::nodes_start_whichever_descriptors_the_caller_has_open"]);
        command.env(CHILD_ENV_VAR, "1").stdout(Stdio::piped());
        let output = Engine::between_runs(|| command.spawn()).unwrap().wait_with_output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && stdout.contains("1 passed"), "{stdout}");
        return;
    }
    // A limit of 1024 is the common default, which the engine must raise.
    let (_, hard_limit) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
    setrlimit(Resource::RLIMIT_NOFILE, 1024, hard_limit).unwrap();
    // The script uses the clock, the node's directory and a pipe, so it needs all three reserved descriptors.
    let program = Program::new("/bin/sh").args(["-c", "sleep 1 | cat; date +%s > /node/date; cat date"]).piped_stdio();
    let expected = run_to_exit(1, &program);
    assert_eq!(expected.stdout, "1700000001\n");
    let mut open_files = Vec::new();
    for max_fd in 1000..1026 {
        while open_files.last().is_none_or(|file: &File| file.as_raw_fd() < max_fd) {
            open_files.push(File::open("/dev/null").unwrap());
        }
        assert_eq!(run_to_exit(1, &program), expected, "with descriptors up to {max_fd} open");
    }
}
