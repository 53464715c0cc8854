//! Tests that Unix sockets, named pipes, shared memory and signals are private to a node.

use std::io::ErrorKind;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram, UnixListener};

use nix::sys::stat::Mode;

use super::Fixture;

#[test]
fn host_sockets_and_pipes_are_hidden() {
    let mut fixture = Fixture::new();
    let abstract_name = SocketAddr::from_abstract_name(fixture.host_dir.path().as_os_str().as_encoded_bytes()).unwrap();
    let listeners = [UnixListener::bind(fixture.host_path("stream")), UnixListener::bind_addr(&abstract_name)];
    let datagram_socket = UnixDatagram::bind(fixture.host_path("datagram")).unwrap();
    nix::unistd::mkfifo(&fixture.host_path("fifo"), Mode::S_IRWXU).unwrap();
    let script = "
os.symlink(host + '/stream', 'link')
for address in host + '/stream', 'link', '\\0' + host: attempt(socket.socket(socket.AF_UNIX).connect, address)
sender = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
attempt(sender.sendto, b'x', host + '/datagram')
attempt(sender.sendmsg, [b'x'], [], 0, host + '/datagram')
attempt(os.open, host + '/fifo', os.O_RDWR)
print(os.listdir(host))";
    assert_eq!(fixture.run(0, script), "ENOENT\nENOENT\nECONNREFUSED\nENOENT\nENOENT\nENOENT\n[]\n");
    for listener in listeners.map(Result::unwrap) {
        listener.set_nonblocking(true).unwrap();
        assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    }
    datagram_socket.set_nonblocking(true).unwrap();
    assert_eq!(datagram_socket.recv(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn every_node_can_bind_an_address_that_the_host_uses() {
    let mut fixture = Fixture::new();
    let _host_listener = UnixListener::bind(fixture.host_path("socket")).unwrap();
    let script = "
deep = host + '/' + 'd' * (100 - len(host)); os.mkdir(deep)
listeners = []
for address in host + '/socket', deep + '/s', '\\0name', '\\0' + 'x' * 107:
    listeners.append(socket.create_server(address, family=socket.AF_UNIX))
    client = socket.socket(socket.AF_UNIX); client.connect(address)
    print(os.fsdecode(client.getpeername()) == address, end=' ')
    attempt(socket.socket(socket.AF_UNIX).bind, address)
time.sleep(100)";
    let expected = "True EADDRINUSE\n".repeat(4);
    assert_eq!([fixture.run(0, script), fixture.run(1, script)], [&*expected, &*expected]);
    assert_eq!(std::fs::read_dir(fixture.host_dir.path()).unwrap().count(), 1);
}

#[test]
fn host_lock_files_are_hidden() {
    let mut fixture = Fixture::new();
    let lock_file = tempfile::Builder::new().suffix(".lock").tempfile_in("/tmp").unwrap();
    assert_eq!(fixture.run(0, &format!("attempt(write, '{}', '1', 'x')", lock_file.path().display())), "None\n");
    assert_eq!(lock_file.as_file().metadata().unwrap().len(), 0);
}

#[test]
fn an_autobind_address_is_deterministic_and_reachable() {
    let mut fixture = Fixture::new();
    let script = "
server, client = (socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) for _ in range(2))
server.bind('\\0server'); client.bind('')
client.sendto(b'request', '\\0server')
request, _, _, sender = server.recvmsg(9)
server.sendto(b'response', sender)
print(request, sender, sender == client.getsockname(), client.recvfrom(9))";
    assert_eq!(fixture.run(0, script), "b'request' b'\\x0000001' True (b'response', b'\\x00server')\n");
}

#[test]
fn host_processes_and_shared_memory_are_hidden() {
    let mut fixture = Fixture::new();
    let shared_memory_file = tempfile::NamedTempFile::new_in("/dev/shm").unwrap();
    // Signal 0 only tests whether the process exists. The node's own process may have the same PID by chance.
    let script = format!(
        "pid = {0} if os.getpid() != {0} else 1
attempt(os.kill, pid, 0); attempt(os.stat, f'/proc/{{pid}}'); attempt(read, '{1}')",
        std::process::id(),
        shared_memory_file.path().display()
    );
    assert_eq!(fixture.run(0, &script), "ESRCH\nENOENT\nENOENT\n");
}
