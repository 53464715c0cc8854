//! Starting programs is independent of the calling process's other threads and descriptors.

use std::fs::File;
use std::os::fd::AsRawFd;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sys::resource::{Resource, getrlimit, setrlimit};

use super::{live, python, single};
use crate::{Engine, Program};

#[test]
fn who_starts_programs_does_not_disturb_those_that_run() {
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
    let done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while !done.load(Ordering::Relaxed) {
                let (_folder, mut engine, node) = single(1);
                engine.start(node, &Program::new("/bin/true")).unwrap();
            }
        });
        let ran = std::panic::catch_unwind(|| python(script));
        done.store(true, Ordering::Relaxed);
        ran.unwrap();
    });
}

/// Descriptor numbers are shared by all tests of a process, so this test runs itself again in a new process.
#[test]
fn nodes_start_whichever_descriptors_the_caller_has_open() {
    const ALONE: &str = "NETSPLIT_TEST_ALONE";
    if std::env::var_os(ALONE).is_none() {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", "tests::starts::nodes_start_whichever_descriptors_the_caller_has_open"]);
        command.env(ALONE, "1").stdout(Stdio::piped());
        let output = Engine::between_runs(|| command.spawn()).unwrap().wait_with_output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && printed.contains("1 passed"), "{printed}");
        return;
    }
    // The common default, which the engine must raise.
    let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
    setrlimit(Resource::RLIMIT_NOFILE, 1024, hard).unwrap();
    // The script uses the clock, the node's directory and a pipe, so it needs all three reserved descriptors.
    let program = Program::new("/bin/sh").args(["-c", "sleep 1 | cat; date +%s > /node/date; cat date"]).talks();
    let expected = live(1, &program);
    assert_eq!(expected.printed, "1700000001\n");
    let mut held = Vec::new();
    for highest in 1000..1026 {
        while held.last().is_none_or(|file: &File| file.as_raw_fd() < highest) {
            held.push(File::open("/dev/null").unwrap());
        }
        assert_eq!(live(1, &program), expected, "with descriptors up to {highest} open");
    }
}
