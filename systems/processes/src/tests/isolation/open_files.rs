//! Compares with Linux what a program sees through the files, directories and sockets that it has open.

use std::process::Command;

use super::Fixture;
use crate::Engine;

/// Each script starts in a directory that contains the file `d/f`.
const SCRIPTS: [&str; 15] = [
    // Another process writes while this process waits.
    "import mmap; fd = os.open('d/f', 0); twin = os.dup(fd); view = mmap.mmap(fd, 0, prot=1); os.read(fd, 1)
os.system('printf 123456 1<>d/f'); print(os.read(fd, 2), os.read(twin, 9), view[:], os.get_inheritable(fd))",
    "first, second = os.open('d/f', 0), os.open('d/f', 0)
if not os.fork(): fcntl.flock(first, fcntl.LOCK_EX); os._exit(0)
os.wait(); attempt(fcntl.flock, second, fcntl.LOCK_EX | fcntl.LOCK_NB)",
    "fd = os.open('d', 0); os.chdir('d'); os.rename('../d', '../e'); attempt(read, 'f'); print(os.listdir(fd))",
    "print(os.fstat(os.open('d/f', 0)) == os.stat('d/f'))",
    "os.mkdir('d/new'); print(os.path.ismount('d/new'), os.stat('d/new').st_dev == os.stat('/dev/shm').st_dev)",
    "import ctypes; c = ctypes.CDLL(None); fd = c.inotify_init(); c.inotify_add_watch(fd, b'd', 0x30e)
os.remove('d/f'); print(os.read(fd, 999))",
    "import pwd; attempt(os.chown, 'd/f', os.getuid(), os.getgid()); attempt(lambda: pwd.getpwnam('www-data')[0])",
    "print(os.path.getsize('/etc/group') == len(read('/etc/group')))",
    "import termios; server = socket.create_server(('127.0.0.1', 0)); client = socket.create_connection(server.getsockname())
attempt(fcntl.ioctl, client, termios.TIOCOUTQ, b'1234')
with server.accept()[0] as peer: peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b'\\1' + bytes(7))
time.sleep(0.3); attempt(client.getpeername)",
    "fd = os.open('d/f', 0); write('new', 'xyz'); os.rename('new', 'd/f'); fcntl.flock(fd, fcntl.LOCK_SH)
print(os.read(fd, 9), os.fstat(fd).st_nlink)",
    // The child has not run yet when the file disappears.
    "fd = os.open('d/f', 0)
if not os.fork(): time.sleep(0.2); print(os.read(fd, 9), os.fstat(fd).st_nlink); os._exit(0)
os.remove('d/f'); write('d/f', 'xyz'); os.wait()",
    "os.chdir('d'); os.remove('f'); os.rmdir('../d'); attempt(os.getcwd); attempt(write, 'g', '')
print(os.listdir(), os.stat('.').st_nlink, os.listdir('..'))",
    "os.mkdir('e (deleted)'); os.mkdir('e'); os.chdir('e'); os.rmdir('../e'); attempt(os.getcwd)
os.chdir('../e (deleted)'); print(os.path.basename(os.getcwd()))",
    "server = socket.create_server(('127.0.0.1', 0)); client = socket.create_connection(server.getsockname())
peer, address = server.accept()
for flags in 0, socket.MSG_DONTWAIT: attempt(peer.sendmsg, [b'a'], [], flags, address); client.send(b'b'); print(peer.recvmsg(1))
import ctypes, struct; data, name = ctypes.create_string_buffer(b'cd'), ctypes.create_string_buffer(b'\\2', 16)
vector = ctypes.create_string_buffer(struct.pack('PN', ctypes.addressof(data), 2))
headers = ctypes.create_string_buffer(2 * struct.pack('PIPN32x', ctypes.addressof(name), 16, ctypes.addressof(vector), 1))
print(ctypes.CDLL(None).sendmmsg(peer.fileno(), headers, 2, 0), headers[56], headers[120]); time.sleep(0.2)
attempt(client.recv, 9, socket.MSG_DONTWAIT)",
    "print('one'); os.system('echo two >/dev/stdout'); print('three')",
];

fn fixture() -> Fixture {
    let host_dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(host_dir.path().join("d")).unwrap();
    std::fs::write(host_dir.path().join("d/f"), "abc").unwrap();
    // The engine recognizes a host file by its age.
    std::thread::sleep(std::time::Duration::from_millis(30));
    Fixture { host_dir, ..Fixture::new() }
}

#[test]
fn scripts_behave_as_on_linux() {
    for script in SCRIPTS.iter().map(|script| format!("os.chdir(host)\n{script}")) {
        let linux_output = {
            let fixture = fixture();
            let mut command = Command::new(&fixture.python);
            Engine::between_runs(|| command.args(fixture.program(&script).arguments).output()).unwrap()
        };
        assert!(linux_output.status.success(), "{linux_output:?}");
        let expected = String::from_utf8(linux_output.stdout).unwrap();
        assert_eq!(fixture().run(0, &script), expected, "{script}");
    }
}

#[test]
fn the_descriptors_of_process_1_lead_to_the_log() {
    let script = "print('one'); os.system('echo two >/proc/1/fd/1; echo three >/proc/1/fd/2'); print('four')";
    assert_eq!(Fixture::new().run(0, script), "one\ntwo\nthree\nfour\n");
}

#[test]
fn statx_reports_the_same_file_with_any_mask() {
    let script = "for path in '/node', '/dev/shm':
    print(os.popen(f'stat -c %d,%i {path}').read() == f'{os.stat(path).st_dev},{os.stat(path).st_ino}\\n')";
    assert_eq!(fixture().run(0, script), "True\nTrue\n");
}

#[test]
fn the_clock_ticks_between_any_two_reads_of_a_loop() {
    let mut fixture = Fixture::new();
    fixture.engine.accelerate_clock_polling();
    let script = "ms = [time.time_ns() // 10**6 for _ in range(50_000)]
print(len({i % 4 for i in range(5000, len(ms)) if ms[i] != ms[i - 1]}))";
    assert_eq!(fixture.run(0, script), "4\n");
}
