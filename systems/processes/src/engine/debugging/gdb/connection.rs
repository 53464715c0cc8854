//! Starts gdb, and exchanges the packets of its remote protocol over a Unix socket.

use std::ffi::OsString;
use std::fs::Permissions;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use nix::sched::{sched_getaffinity, sched_setaffinity};
use nix::unistd::Pid;

use crate::engine::sys::{self, InterruptGuard};

/// The maximum size of a packet.
pub(super) const MAX_PACKET_BYTES: usize = 1 << 16;

/// The byte that gdb sends when the user presses Ctrl-C.
const INTERRUPT_BYTE: u8 = 3;

/// The real time between two checks of whether gdb has connected or exited.
const ACCEPT_INTERVAL: Duration = Duration::from_millis(10);

/// The maximum length of the temporary directory's path that leaves room for the socket's name in `sockaddr_un`.
const MAX_TEMP_DIR_BYTES: usize = 70;

/// A running gdb, which shares this process's terminal.
#[derive(Debug)]
pub(super) struct Connection {
    /// The socket, or `None` once gdb has disconnected.
    stream: Option<BufReader<UnixStream>>,
    /// Whether packets are acknowledged. gdb turns this off at the start.
    pub(super) sends_acknowledgments: bool,
    /// The thread that waits for gdb to exit.
    waiter: JoinHandle<io::Result<ExitStatus>>,
    _interrupt_guard: InterruptGuard,
}

impl Connection {
    /// Starts gdb, and waits until it has connected or exited. gdb processes `setup_arguments` before it connects, and
    /// `user_arguments` afterward.
    pub(super) fn start(setup_arguments: Vec<OsString>, user_arguments: &[String]) -> io::Result<Connection> {
        // Anyone who connects controls the process, so only this user may reach the socket.
        let permissions = Permissions::from_mode(0o700);
        let dir = tempfile::Builder::new().prefix("netsplit-gdb-").permissions(permissions).tempdir_in(temp_dir())?;
        let socket_path = dir.path().join("socket");
        let listener = UnixListener::bind(&socket_path)?;
        listener.set_nonblocking(true)?;
        let mut command = Command::new("gdb");
        command.args(setup_arguments).arg("-ex").arg(format!("target remote {}", socket_path.display()));
        command.args(user_arguments);
        let interrupt_guard = InterruptGuard::new();
        // The engine's thread must have no children except its programs. gdb must also not inherit that thread's CPU
        // affinity or its disabled time stamp counter.
        let waiter = thread::Builder::new().name("gdb".into()).spawn(move || {
            sys::set_tsc_enabled(true);
            // gdb also works on a single CPU.
            let _ = sched_getaffinity(Pid::this()).and_then(|mask| sched_setaffinity(Pid::from_raw(0), &mask));
            command.status()
        })?;
        let stream = loop {
            match listener.accept() {
                Ok((stream, _)) => break Some(BufReader::new(stream)),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock && !waiter.is_finished() => {
                    thread::sleep(ACCEPT_INTERVAL);
                }
                // gdb has reported its own error, or reports that the socket is closed.
                Err(_) => break None,
            }
        };
        Ok(Connection { stream, sends_acknowledgments: true, waiter, _interrupt_guard: interrupt_guard })
    }

    pub(super) fn is_open(&self) -> bool {
        self.stream.is_some()
    }

    pub(super) fn close(&mut self) {
        self.stream = None;
    }

    /// Closes the connection, waits for gdb to exit, and returns its exit code.
    pub(super) fn finish(mut self) -> io::Result<u8> {
        self.close();
        let status = self.waiter.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
        Ok(status.code().or(status.signal().map(|signal| 128 + signal)).unwrap_or(1) as u8)
    }

    /// Waits for the next packet and returns its payload. Returns `None` once gdb has disconnected.
    pub(super) fn receive(&mut self) -> Option<String> {
        let packet = read_packet(self.stream.as_mut()?).ok();
        if packet.is_none() {
            self.close();
        } else if self.sends_acknowledgments {
            self.write(b"+");
        }
        packet
    }

    pub(super) fn send(&mut self, payload: &[u8]) {
        self.write(&encode_packet(payload));
    }

    /// Prints a line on gdb's console. This is allowed only while gdb waits for a stop or for a `monitor` command.
    pub(super) fn print_line(&mut self, line: &str) {
        self.send(format!("O{}0a", hex::encode(line)).as_bytes());
    }

    /// Returns whether the user has pressed Ctrl-C, without waiting.
    pub(super) fn take_interrupt(&mut self) -> bool {
        let Some(stream) = &mut self.stream else { return false };
        let mut byte = [0];
        let result = stream.get_ref().set_nonblocking(true).and_then(|()| stream.read(&mut byte));
        match stream.get_ref().set_nonblocking(false).and(result) {
            Ok(1) => return byte == [INTERRUPT_BYTE],
            Err(error) if matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted) => {}
            Ok(_) | Err(_) => self.close(),
        }
        false
    }

    fn write(&mut self, bytes: &[u8]) {
        if self.stream.as_mut().is_some_and(|stream| stream.get_mut().write_all(bytes).is_err()) {
            self.close();
        }
    }
}

/// Returns a temporary directory that is suitable for the socket. gdb takes a path with a colon for a TCP address.
fn temp_dir() -> PathBuf {
    let dir = std::env::temp_dir();
    let is_suitable = |path: &str| path.starts_with('/') && path.len() <= MAX_TEMP_DIR_BYTES && !path.contains(':');
    if dir.to_str().is_some_and(is_suitable) { dir } else { PathBuf::from("/tmp") }
}

/// Reads `$payload#checksum`, skipping any acknowledgments before it. The socket is reliable, so the checksum is
/// ignored.
fn read_packet(stream: &mut impl BufRead) -> io::Result<String> {
    let mut payload = Vec::new();
    stream.skip_until(b'$')?;
    stream.by_ref().take(2 * MAX_PACKET_BYTES as u64).read_until(b'#', &mut payload)?;
    if payload.pop() != Some(b'#') {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    stream.read_exact(&mut [0; 2])?;
    Ok(String::from_utf8_lossy(&payload).into_owned())
}

fn encode_packet(payload: &[u8]) -> Vec<u8> {
    let mut packet = vec![b'$'];
    for &byte in payload {
        if b"#$}*".contains(&byte) { packet.extend([b'}', byte ^ 0x20]) } else { packet.push(byte) }
    }
    let checksum = packet[1..].iter().fold(0_u8, |sum, &byte| sum.wrapping_add(byte));
    packet.extend(format!("#{checksum:02x}").bytes());
    packet
}

/// Parses exactly `N` hexadecimal numbers that are separated by commas.
pub(super) fn parse_numbers<const N: usize>(text: &str) -> Option<[u64; N]> {
    let numbers: Option<Vec<u64>> = text.split(',').map(|number| u64::from_str_radix(number, 16).ok()).collect();
    numbers?.try_into().ok()
}
