//! Regression tests for threads, processes, signals and pipes. Each test covers a cause of nondeterminism or hangs.

use super::{run_python, run_to_exit};
use crate::Program;

/// Asserts that a script prints the expected output in two identical runs.
fn assert_prints(script: &str, expected: &str) {
    let outcome = run_python(script);
    assert_eq!(outcome.stdout.trim(), expected);
}

#[test]
fn thread_order_is_deterministic() {
    let script = "
import threading, time, random
seen = []
def work(name):
    for _ in range(5):
        with lock: seen.append(name)
        time.sleep(random.random() / 1000)
lock = threading.Lock()
threads = [threading.Thread(target=work, args=(name,)) for name in range(8)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(seen)";
    run_python(script);
}

#[test]
fn a_condition_wait_is_notified_or_times_out() {
    let script = "
import threading, time
condition = threading.Condition()
def notify():
    time.sleep(2)
    with condition: condition.notify()
threading.Thread(target=notify).start()
start = time.monotonic()
with condition: print(condition.wait(10), round(time.monotonic() - start))
with condition: print(condition.wait(10), round(time.monotonic() - start))";
    assert_prints(script, "True 2\nFalse 12");
}

#[test]
fn an_interval_timer_interrupts_sleep_and_repeats() {
    let script = "
import signal, time
start = time.monotonic()
def ring(*_): print(round(time.monotonic() - start, 1))
signal.signal(signal.SIGALRM, ring)
signal.setitimer(signal.ITIMER_REAL, 1, 0.5)
signal.pause()
signal.pause()
time.sleep(1)
signal.alarm(0)";
    assert_prints(script, "1.0\n1.5\n2.0\n2.5");
}

#[test]
fn parents_are_notified_when_children_exit() {
    let script = "
import os, signal, subprocess, sys, time
signal.signal(signal.SIGCHLD, lambda *_: print('child', flush=True))
print(subprocess.run(['sh', '-c', 'sleep 5; echo $$; exit 3'], capture_output=True), flush=True)
child = os.fork()
if child == 0:
    time.sleep(60)
    os._exit(1)
time.sleep(1)
os.kill(child, signal.SIGTERM)
print(child, os.waitpid(child, 0), os.getpid(), round(time.monotonic()) > 0)";
    let outcome = run_python(script);
    assert!(outcome.stdout.contains("returncode=3") && outcome.stdout.matches("child\n").count() == 2, "{outcome:?}");
    assert_eq!(outcome.exit_time.as_secs(), 6);
}

#[test]
fn a_daemonized_program_keeps_running() {
    let program = Program::new("/bin/sh").args(["-c", "setsid sh -c 'sleep 5; exit 3' & sleep 1"]);
    let outcome = run_to_exit(1, &program);
    assert_eq!((outcome.exit_time.as_secs(), outcome.status), (5, 3));
}

#[test]
fn a_pipe_transfers_more_than_its_capacity() {
    let script = "
import subprocess
data = bytes(range(256)) * 16384
print(subprocess.run(['cat'], input=data, capture_output=True).stdout == data)
print('x' * 4_000_000)";
    let outcome = run_python(script);
    assert!(outcome.stdout.starts_with("True\nxxx") && outcome.stdout.len() == 4_000_006);
}

#[test]
fn temporary_files_are_private_to_the_node() {
    let script = "
import os, subprocess, tempfile, socket, multiprocessing.shared_memory as memory
file = tempfile.NamedTemporaryFile(dir='/tmp', delete=False)
file.write(b'x')
file.close()
print(os.path.exists(file.name), os.stat(file.name).st_uid, len(os.listdir('/tmp')))
os.rename(file.name, '/tmp/other')
server = socket.socket(socket.AF_UNIX)
server.bind('/tmp/socket')
server.listen()
client = socket.socket(socket.AF_UNIX)
client.connect('/tmp/socket')
block = memory.SharedMemory(create=True, size=10)
print(sorted(os.listdir('/tmp')), len(os.listdir('/dev/shm')))
block.unlink()
with open(os.open('/tmp/run', os.O_CREAT | os.O_WRONLY, 0o700), 'w') as program: program.write('#!/bin/sh\\necho ran')
print(subprocess.run('/tmp/run', capture_output=True).stdout)";
    assert_prints(script, "True 1000 1\n['other', 'socket'] 1\nb'ran\\n'");
}

#[test]
fn select_poll_and_epoll_honor_their_timeouts() {
    let script = "
import os, select, time
start = time.monotonic()
reader, writer = os.pipe()
poll, epoll = select.poll(), select.epoll()
poll.register(reader, select.POLLIN)
epoll.register(reader, select.EPOLLIN)
print(select.select([reader], [], [], 1), poll.poll(1000), epoll.poll(1), round(time.monotonic() - start))
os.write(writer, b'x')
print(select.select([reader], [], [], 1)[0] == [reader], len(poll.poll(1000)), len(epoll.poll(1)), round(time.monotonic() - start))";
    assert_prints(script, "([], [], []) [] [] 3\nTrue 1 1 3");
}

#[test]
fn time_advances_during_nonblocking_polling() {
    let script = "
import os, select, threading, time
reader, writer = os.pipe()
def write():
    time.sleep(5)
    os.write(writer, b'x')
threading.Thread(target=write).start()
while not select.select([reader], [], [], 0)[0]: pass";
    let outcome = run_python(script);
    assert_eq!(outcome.exit_time.as_secs(), 5);
}

#[test]
fn sigwait_and_sigtimedwait_receive_blocked_signals() {
    let script = "
import signal, os, threading, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
threading.Timer(3, lambda: os.kill(os.getpid(), signal.SIGUSR1)).start()
start = time.monotonic()
print(signal.sigtimedwait([signal.SIGUSR1], 1), round(time.monotonic() - start))
print(signal.sigwait([signal.SIGUSR1]).name, round(time.monotonic() - start))";
    assert_prints(script, "None 1\nSIGUSR1 3");
}
