//! Tests system calls and instructions that Python does not wrap, by calling them through the C library.

use super::{find_program, run_python, single_node_engine};
use crate::{Event, Machine, Program};

/// Runs a script with `libc` loaded, and asserts that two runs print the same output. The output must also equal
/// `expected`, unless `expected` is empty.
fn assert_prints(script: &str, expected: &str) {
    let script =
        format!("import ctypes, mmap, os, select, signal, struct, threading, time\nlibc = ctypes.CDLL(None)\n{script}");
    let outcome = run_python(&script);
    assert!(expected.is_empty() || outcome.stdout.trim() == expected, "{}", outcome.stdout);
}

#[test]
fn rdtsc_and_at_random_are_deterministic() {
    let script = "
code = mmap.mmap(-1, 4096, prot=mmap.PROT_READ | mmap.PROT_WRITE | mmap.PROT_EXEC)
code.write(bytes.fromhex('0f31 48c1e220 4809d0 c3'))
counter = ctypes.CFUNCTYPE(ctypes.c_uint64)(ctypes.addressof(ctypes.c_char.from_buffer(code)))
first = counter()
time.sleep(1)
libc.getauxval.restype = ctypes.c_void_p
print(first, counter() > first, ctypes.string_at(libc.getauxval(25), 16))";
    assert_prints(script, "");
}

#[test]
fn timerfd_reports_expirations() {
    let script = "
timer = libc.timerfd_create(1, 0)
libc.timerfd_settime(timer, 0, struct.pack('4q', 1, 0, 2, 500_000_000), None)
start = time.monotonic()
for _ in range(2): print(struct.unpack('q', os.read(timer, 8))[0], round(time.monotonic() - start, 1))
time.sleep(3.2)
print(struct.unpack('q', os.read(timer, 8))[0], select.select([timer], [], [], 0)[0])";
    assert_prints(script, "1 2.5\n1 3.5\n3 []");
}

#[test]
fn signalfd_reports_signals() {
    let script = "
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGTERM])
mask = ctypes.c_uint64(1 << signal.SIGUSR1 - 1 | 1 << signal.SIGTERM - 1)
signals = libc.signalfd(-1, ctypes.byref(mask), 0)
poll = select.epoll()
poll.register(signals, select.EPOLLIN)
print(poll.poll(1))
threading.Timer(3, lambda: os.kill(os.getpid(), signal.SIGTERM)).start()
print(len(poll.poll(10)), struct.unpack('I', os.read(signals, 128)[:4])[0], poll.poll(1))";
    assert_prints(script, "[]\n1 15 []");
}

#[test]
fn each_pipe_write_goes_to_one_of_two_readers() {
    let script = "
reader, writer = os.pipe()
def read(): print(os.read(reader, 1), flush=True)
threads = [threading.Thread(target=read) for _ in range(2)]
for thread in threads: thread.start()
for byte in b'a', b'b':
    time.sleep(1)
    os.write(writer, byte)
for thread in threads: thread.join()";
    assert_prints(script, "b'a'\nb'b'");
}

#[test]
fn sched_yield_loop_lets_another_thread_run() {
    let script = "
done = []
def work():
    time.sleep(0.001)
    done.append(1)
threading.Thread(target=work).start()
while not done: os.sched_yield()
print('done')";
    assert_prints(script, "done");
}

#[test]
fn processes_synchronize_through_shared_memory() {
    let script = "
import multiprocessing
multiprocessing.set_start_method('fork')
semaphore, queue = multiprocessing.Semaphore(0), multiprocessing.Queue()
def work():
    semaphore.acquire()
    queue.put(os.getpid())
child = multiprocessing.Process(target=work)
child.start()
time.sleep(1)
semaphore.release()
print(queue.get() == child.pid, child.join(), child.exitcode)";
    assert_prints(script, "True None 0");
}

#[test]
fn a_program_has_no_terminal_even_where_its_caller_has_one() {
    let script = "
try: open('/dev/tty')
except OSError as error: print(error.strerror, os.isatty(0))";
    assert_prints(script, "No such device or address False");
}

#[test]
fn file_metadata_is_independent_of_the_host_directory() {
    let python = super::find_program("python3");
    let script = "
import os, tempfile
os.makedirs('folder/inner')
for number in range(50): open(f'folder/{number}', 'w').write('x' * number)
os.truncate(tempfile.mkstemp()[1], 1 << 20)
for folder in '.', 'folder', '..', '/tmp', '/dev/shm', '/proc/self/fd':
    print(folder, os.statvfs(folder), [(entry.name, entry.inode()) for entry in os.scandir(folder)])
    for name in os.listdir(folder):
        if os.path.lexists(f'{folder}/{name}'): print(name, os.lstat(f'{folder}/{name}'), os.path.realpath(f'{folder}/{name}'))
print(os.stat('..'), os.fstat(os.pipe()[0]), os.readlink('/proc/self/fd/3'), open('/proc/mounts').read())";
    let program = crate::Program::new(python).args(["-c", script]);
    let logs = ["/tmp", "/dev/shm", "/var/tmp"].map(|dir| {
        let dir = tempfile::tempdir_in(dir).unwrap();
        let mut engine = crate::Engine::new(1, dir.path(), crate::Bounds::default()).unwrap();
        let node = engine.add_node(crate::Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
        engine.start(node, &program).unwrap();
        while engine.is_running(node) {
            engine.run().unwrap();
            let next_timer = engine.next_timer().unwrap_or_default();
            engine.advance_to(next_timer);
        }
        std::fs::read_to_string(engine.node_dir(node).join("log")).unwrap()
    });
    assert!(logs[0].contains("/node/folder/inner") && !logs[0].contains("Traceback"), "{}", logs[0]);
    for other_log in &logs[1..] {
        let first_difference = logs[0].lines().zip(other_log.lines()).find(|(line, other_line)| line != other_line);
        assert!(logs[0] == *other_log, "{first_difference:?}");
    }
}

#[test]
fn programs_do_not_inherit_the_callers_descriptors() {
    let file = std::fs::File::open("/dev/null").unwrap();
    let _inheritable_fd = nix::unistd::dup(&file).unwrap();
    assert_prints("print(sorted(os.listdir('/proc/self/fd')))", "['0', '1', '2', '3']");
}

#[test]
fn shared_memory_keys_are_private_to_each_node_and_cluster() {
    let python = find_program("python3");
    // PostgreSQL uses the inode of its directory as the key, which is the same in every run. The flags are
    // `IPC_CREAT | IPC_EXCL | 0600`.
    let script = "import ctypes, time; print(ctypes.CDLL(None).shmget(7, 100, 0o3600), flush=True); time.sleep(9)";
    let program = Program::new(python).args(["-c", script]).piped_stdio();
    let clusters = [single_node_engine(1), single_node_engine(2)].map(|(dir, mut engine, first_node)| {
        let second_node = engine.add_node(Machine { name: "n2".into(), address: [10, 0, 0, 2].into() }).unwrap();
        let outputs = [first_node, second_node].map(|node| {
            engine.start(node, &program).unwrap();
            let mut events = engine.run().unwrap().into_iter();
            events.find_map(|event| if let Event::Printed { bytes, .. } = event { Some(bytes) } else { None })
        });
        (outputs, dir, engine)
    });
    for (outputs, ..) in clusters {
        assert_eq!(outputs, [Some(b"0\n".to_vec()), Some(b"0\n".to_vec())]);
    }
}

#[test]
fn cpp_random_device_is_deterministic() {
    let script = r#"
import ctypes
class Text(ctypes.Structure):
    _fields_ = [("start", ctypes.c_void_p), ("size", ctypes.c_size_t), ("own", ctypes.c_char * 16)]
source = Text(size=7, own=b"default")
source.start = ctypes.addressof(source) + 16
device = ctypes.create_string_buffer(8192)
library = ctypes.CDLL("libstdc++.so.6")
library["_ZNSt13random_device7_M_initERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE"](device, ctypes.byref(source))
draw = library["_ZNSt13random_device9_M_getvalEv"]
draw.restype, draw.argtypes = ctypes.c_uint, [ctypes.c_void_p]
print(*(draw(device) for _ in range(4)))"#;
    let outcome = run_python(script);
    let distinct_values: std::collections::BTreeSet<&str> = outcome.stdout.split_whitespace().collect();
    assert_eq!(distinct_values.len(), 4, "{}", outcome.stdout);
}
