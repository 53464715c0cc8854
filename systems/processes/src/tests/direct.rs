//! Tests direct system calls, which bypass the `ptrace` stop. Programs must behave identically with and without direct
//! calls.

use std::time::{Duration, Instant};

use super::{find_program, single_node_engine};
use crate::{Event, Program};

/// Runs a program, and returns its output, its exit time, the run's digest and the number of traced `read` calls.
fn run_program(program: &Program, trace_all_calls: bool) -> (String, Duration, u64, u64) {
    let (_dir, mut engine, node) = single_node_engine(1);
    engine.direct_calls_disabled = trace_all_calls;
    engine.start(node, program).unwrap();
    let mut output = Vec::new();
    let start_time = Instant::now();
    loop {
        for event in engine.run().unwrap() {
            match event {
                Event::Printed { bytes, .. } => output.extend(bytes),
                Event::Exited { status, .. } => {
                    let output = String::from_utf8(output).unwrap();
                    assert_eq!(status, 0, "{output}");
                    let read_calls = engine.take_calls(node).into_iter().find(|&(name, _)| name == "read");
                    return (output, engine.now(), engine.digest(), read_calls.map_or(0, |(_, count)| count));
                }
                _ => {}
            }
        }
        assert!(start_time.elapsed() < Duration::from_mins(2), "the program must exit within two minutes");
        engine.advance_to(engine.next_timer().expect("a running program has a pending timer"));
    }
}

/// Runs a script with and without direct calls. Asserts that the results match and that direct calls avoid most `read`
/// stops.
#[track_caller]
fn assert_same_with_direct_calls(script: &str) {
    let python = find_program("python3");
    let program = Program::new(python).args(["-c", script]).piped_stdio();
    let (direct_run, traced_run) = (run_program(&program, false), run_program(&program, true));
    assert_eq!((&direct_run.0, direct_run.1, direct_run.2), (&traced_run.0, traced_run.1, traced_run.2));
    assert!(direct_run.3 * 2 < traced_run.3, "{} of {} reads stopped", direct_run.3, traced_run.3);
}

#[test]
fn threads_are_preempted_at_the_same_calls() {
    assert_same_with_direct_calls(
        "
import os, threading, time
ends = [os.pipe2(os.O_NONBLOCK) for _ in range(3)]
seen = []
def talks(own, other, name):
    for count in range(400):
        try: seen.append(name + str(len(os.read(own, 3))))
        except BlockingIOError: seen.append(name)
        os.write(other, b'xy')
        if count % 50 == 0: time.sleep(0.001)
threads = [threading.Thread(target=talks, args=(ends[n][0], ends[(n + 1) % 3][1], 'abc'[n])) for n in range(3)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(''.join(seen))",
    );
}

#[test]
fn handles_reused_descriptor_numbers() {
    // If the engine mistook the empty pipe for the closed file, the reader would block in the kernel.
    assert_same_with_direct_calls(
        "
import os, threading
for count in range(300):
    file = os.open('/proc/self/stat', os.O_RDONLY)
    assert os.read(file, 100) and not os.read(file, 0)
    os.close(file)
    ours, theirs = os.pipe()
    assert ours == file
    if count % 100 == 0:
        threading.Timer(1, os.write, (theirs, b'late')).start()
        print(os.read(ours, 10))
    os.close(ours), os.close(theirs)
    assert count % 7 or os.system('true') == 0",
    );
}

#[test]
fn time_advances_in_a_polling_loop() {
    assert_same_with_direct_calls(
        "
import os, select, signal, socket, threading, time
ours, theirs = socket.socketpair()
ours.setblocking(False)
poll = select.epoll()
poll.register(ours, select.EPOLLIN)
handled = []
signal.signal(signal.SIGALRM, lambda *_: handled.append(poll.poll(0)))
signal.setitimer(signal.ITIMER_REAL, 0.01, 0.01)
start, found = time.monotonic(), 0
for _ in range(20):
    threading.Timer(0.005, theirs.send, (b'x',)).start()
    looks = 0
    while not poll.poll(0): looks += 1
    found += len(os.read(ours.fileno(), 9))
    for _ in range(150): open('/proc/self/stat').read()
    print(looks, poll.poll(0.002), poll.poll(0.002), round(time.monotonic() - start, 3))
signal.setitimer(signal.ITIMER_REAL, 0)
print(found, len(handled))",
    );
}

#[test]
fn threads_and_children_see_their_own_ids() {
    assert_same_with_direct_calls(
        "
import os, threading, time
def tells(name):
    seen = set()
    for count in range(300):
        seen.add((os.getpid(), os.getppid(), threading.get_native_id()))
        open('/proc/self/stat').read()
        if count % 40 == 0: time.sleep(0.001)
    assert len(seen) == 1, seen
    print(name, *seen, flush=True)
tells('first')
threads = [threading.Thread(target=tells, args=(name,)) for name in 'ab']
for thread in threads: thread.start()
if not os.fork():
    tells('child')
    os._exit(0)
for thread in threads: thread.join()
os.wait()",
    );
}
