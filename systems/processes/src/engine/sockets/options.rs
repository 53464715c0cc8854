//! Emulates `setsockopt` and `getsockopt`. The engine stores each option that a program sets, so the program can read
//! it back. Options that affect behavior are looked up where they apply.

use std::collections::BTreeMap;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc::{self, IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use nix::sys::socket::{setsockopt, sockopt};
use syscalls::Sysno as S;

use super::option_validation::{validate_getsockopt, validate_setsockopt};
use super::ports::{Socket, SocketState};
use crate::Timeouts;
use crate::engine::connections::ConnectionState;
use crate::engine::identity::VIRTUAL_UID;
use crate::engine::{Action, Call, CallResult, Engine};

/// The option values that a program has set, keyed by `(level, optname)`. An accepted connection inherits the options
/// of its listener.
#[derive(Clone, Debug, Default)]
pub(crate) struct SocketOptions(BTreeMap<(i32, i32), Vec<u8>>);

/// The maximum size of a stored option value. Longer values are truncated.
const MAX_OPTION_BYTES: usize = 256;

/// Boolean options. Any nonzero value reads back as 1.
const BOOLEAN_OPTIONS: [(i32, i32); 6] = [
    (SOL_SOCKET, libc::SO_REUSEADDR),
    (SOL_SOCKET, libc::SO_REUSEPORT),
    (SOL_SOCKET, libc::SO_KEEPALIVE),
    (SOL_SOCKET, libc::SO_BROADCAST),
    (IPPROTO_TCP, libc::TCP_NODELAY),
    (IPPROTO_IPV6, libc::IPV6_V6ONLY),
];

/// The options that join a multicast group.
const MULTICAST_JOIN_OPTIONS: [(i32, i32); 4] = [
    (IPPROTO_IP, libc::IP_ADD_MEMBERSHIP),
    (IPPROTO_IP, libc::MCAST_JOIN_GROUP),
    (IPPROTO_IPV6, libc::IPV6_ADD_MEMBERSHIP),
    (IPPROTO_IPV6, libc::MCAST_JOIN_GROUP),
];

/// The Linux default values. See `tcp(7)`, `ip(7)` and `socket(7)`.
const DEFAULT_OPTION_VALUES: [((i32, i32), i32); 9] = [
    ((SOL_SOCKET, libc::SO_RCVBUF), 131_072),
    ((SOL_SOCKET, libc::SO_SNDBUF), 16384),
    ((SOL_SOCKET, libc::SO_RCVLOWAT), 1),
    ((IPPROTO_TCP, libc::TCP_MAXSEG), 1448),
    ((IPPROTO_TCP, libc::TCP_KEEPIDLE), 7200),
    ((IPPROTO_TCP, libc::TCP_KEEPINTVL), 75),
    ((IPPROTO_TCP, libc::TCP_KEEPCNT), 9),
    ((IPPROTO_IP, libc::IP_TTL), 64),
    ((IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS), 64),
];

impl SocketOptions {
    /// Returns the first four bytes of an option's value as an `i32`, or the default if the option is not set.
    pub(crate) fn int_value(&self, level: i32, name: i32) -> i32 {
        let default_value =
            || DEFAULT_OPTION_VALUES.iter().find(|(key, _)| *key == (level, name)).map_or(0, |&(_, value)| value);
        self.0
            .get(&(level, name))
            .and_then(|value| value.first_chunk())
            .map_or_else(default_value, |&bytes| i32::from_le_bytes(bytes))
    }

    /// Returns whether the program has set an option to any value.
    pub(crate) fn is_set(&self, level: i32, name: i32) -> bool {
        self.0.contains_key(&(level, name))
    }

    pub(crate) fn is_enabled(&self, level: i32, name: i32) -> bool {
        self.int_value(level, name) != 0
    }

    /// Returns whether closing the socket resets the connection, which is the case if `SO_LINGER` is on with a zero
    /// timeout.
    pub(crate) fn resets_on_close(&self) -> bool {
        let linger = self.0.get(&(SOL_SOCKET, libc::SO_LINGER));
        linger.is_some_and(|linger| linger.len() >= 8 && linger[..4] != [0; 4] && linger[4..8] == [0; 4])
    }

    /// Returns the value of a `struct timeval` socket option, or `None` if the option is unset or zero.
    fn timeval_option(&self, name: i32) -> Option<Duration> {
        let (seconds, rest) = self.0.get(&(SOL_SOCKET, name))?.split_first_chunk::<8>()?;
        let (microseconds, _) = rest.split_first_chunk::<8>()?;
        let timeout = Duration::from_secs(u64::from_le_bytes(*seconds))
            + Duration::from_micros(u64::from_le_bytes(*microseconds));
        Some(timeout).filter(|timeout| !timeout.is_zero())
    }

    /// Returns `SO_SNDTIMEO`, the maximum time that a send blocks on a full buffer.
    pub(crate) fn send_timeout(&self) -> Option<Duration> {
        self.timeval_option(libc::SO_SNDTIMEO)
    }

    /// Returns `SO_RCVTIMEO`, the maximum time that a receive blocks.
    pub(crate) fn receive_timeout(&self) -> Option<Duration> {
        self.timeval_option(libc::SO_RCVTIMEO)
    }

    /// Returns the `TCP_USER_TIMEOUT` and keepalive timeouts, which end a connection whose peer does not respond.
    pub(crate) fn timeouts(&self) -> Timeouts {
        let tcp_option = |name| u64::try_from(self.int_value(IPPROTO_TCP, name)).unwrap_or_default();
        let user_timeout = Some(tcp_option(libc::TCP_USER_TIMEOUT)).filter(|&time| time > 0).map(Duration::from_millis);
        let has_keepalive = self.is_enabled(SOL_SOCKET, libc::SO_KEEPALIVE);
        let keepalive_timeouts = has_keepalive.then(|| {
            let probe_seconds = tcp_option(libc::TCP_KEEPINTVL) * tcp_option(libc::TCP_KEEPCNT);
            (Duration::from_secs(tcp_option(libc::TCP_KEEPIDLE)), Duration::from_secs(probe_seconds))
        });
        Timeouts { unacknowledged: user_timeout, idle: keepalive_timeouts }
    }
}

impl Engine {
    /// Sets the idle time before the first keepalive probe, like the kernel setting `net.ipv4.tcp_keepalive_time`.
    pub fn set_keepalive_time(&mut self, seconds: u16) {
        self.sockets.keepalive_time = Some(seconds);
    }

    /// Handles `setsockopt` on an emulated socket.
    pub(crate) fn set_option(&mut self, call: &Call, inode: u64) -> CallResult {
        let [_, level, optname, optval, optlen, _] = call.args;
        let (level, optname) = (level as i32, optname as i32);
        let mut bytes = call.memory().read_bytes(optval, (optlen as u32 as usize).min(MAX_OPTION_BYTES))?;
        validate_setsockopt(self.sockets.by_inode.get(&inode).ok_or(Errno::EBADF)?, level, optname, &bytes)?;
        let int_value = bytes.first_chunk().map_or(0, |&bytes| i32::from_le_bytes(bytes));
        if BOOLEAN_OPTIONS.contains(&(level, optname)) {
            bytes = i32::from(int_value != 0).to_le_bytes().to_vec();
        } else if level == SOL_SOCKET && matches!(optname, libc::SO_RCVBUF | libc::SO_SNDBUF) {
            // Linux doubles the requested size to allow for bookkeeping overhead, and enforces a minimum.
            bytes = int_value.saturating_mul(2).max(4608).to_le_bytes().to_vec();
        }
        if (level, optname) == (SOL_SOCKET, libc::SO_SNDBUF) && self.sockets.by_inode[&inode].is_tcp() {
            self.resize_send_buffer(call, inode, int_value as u32 as usize)?;
        }
        if MULTICAST_JOIN_OPTIONS.contains(&(level, optname)) {
            self.report_unsupported_feature(call.node, "multicast");
        }
        let socket = self.sockets.by_inode.get_mut(&inode).ok_or(Errno::EBADF)?;
        if (level, optname) == (IPPROTO_IPV6, libc::IPV6_V6ONLY) && !matches!(socket.state, SocketState::Unbound) {
            return Err(Errno::EINVAL.into());
        }
        socket.options.0.insert((level, optname), bytes);
        if let (SOL_SOCKET, libc::SO_KEEPALIVE, Some(seconds)) = (level, optname, self.sockets.keepalive_time) {
            let idle_time = socket.options.0.entry((IPPROTO_TCP, libc::TCP_KEEPIDLE));
            idle_time.or_insert_with(|| i32::from(seconds).to_le_bytes().to_vec());
        }
        let timeout = socket.options.receive_timeout();
        self.sockets.receive_timeouts.remove(&inode);
        self.sockets.receive_timeouts.extend(timeout.map(|timeout| (inode, timeout)));
        Ok(Action::Return(0))
    }

    /// Applies a small `SO_SNDBUF` to the Unix socket behind a TCP socket, so that large writes are short. Larger
    /// values leave or restore the default size.
    fn resize_send_buffer(&mut self, call: &Call, inode: u64, buffer_size: usize) -> CallResult<()> {
        const SMALL_BUFFER_BYTES: usize = 8 << 10;
        // The kernel doubles this value, which gives its default.
        const DEFAULT_BUFFER_BYTES: usize = 106_496;
        let options = &self.sockets.by_inode[&inode].options;
        let was_small = options.is_set(SOL_SOCKET, libc::SO_SNDBUF)
            && options.int_value(SOL_SOCKET, libc::SO_SNDBUF) as usize <= 2 * SMALL_BUFFER_BYTES;
        // The send buffer must stay full while the socket is connecting.
        let is_connecting = self
            .sockets
            .connection(inode)
            .is_some_and(|connection| matches!(connection.state, ConnectionState::Connecting(_)));
        if buffer_size <= SMALL_BUFFER_BYTES || was_small && !is_connecting {
            let buffer_size = if buffer_size <= SMALL_BUFFER_BYTES { buffer_size } else { DEFAULT_BUFFER_BYTES };
            setsockopt(&self.copy_descriptor(call, call.fd())?, sockopt::SndBuf, &buffer_size)?;
        }
        Ok(())
    }

    /// Handles `getsockopt` on an emulated socket.
    pub(crate) fn get_option(&mut self, call: &Call, inode: u64) -> CallResult {
        let [_, level, name, optval, optlen, _] = call.args;
        let key = (level as i32, name as i32);
        let socket = self.sockets.by_inode.get(&inode).ok_or(Errno::EBADF)?;
        validate_getsockopt(socket, key.0, key.1)?;
        let is_datagram = !socket.is_tcp();
        let int_value = match key {
            (SOL_SOCKET, libc::SO_ERROR) if is_datagram => {
                self.take_datagram_error(call, inode)?.map_or(0, |error| error as i32)
            }
            // The kernel tracks and clears the pending error, but reports every error as `ECONNRESET`.
            (SOL_SOCKET, libc::SO_ERROR) => {
                return Ok(call.pass_then(Engine::translate_socket_error));
            }
            (SOL_SOCKET, libc::SO_ACCEPTCONN) => return Ok(Action::PassToKernel),
            (SOL_SOCKET, libc::SO_DOMAIN) => socket.family.as_raw(),
            (SOL_SOCKET, libc::SO_TYPE) => {
                if is_datagram {
                    libc::SOCK_DGRAM
                } else {
                    libc::SOCK_STREAM
                }
            }
            (SOL_SOCKET, libc::SO_PROTOCOL) => {
                if is_datagram {
                    libc::IPPROTO_UDP
                } else {
                    IPPROTO_TCP
                }
            }
            (level, name) => socket.options.int_value(level, name),
        };
        let socket = &self.sockets.by_inode[&inode];
        let bytes = match key {
            (IPPROTO_TCP, libc::TCP_INFO) => tcp_info(socket),
            (IPPROTO_TCP, libc::TCP_CONGESTION) => {
                let mut name = socket.options.0.get(&key).cloned().unwrap_or_else(|| b"cubic".to_vec());
                name.resize(16, 0);
                name
            }
            (SOL_SOCKET, libc::SO_LINGER) => socket.options.0.get(&key).cloned().unwrap_or(vec![0; 8]),
            (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => {
                socket.options.0.get(&key).cloned().unwrap_or(vec![0; 16])
            }
            _ => int_value.to_le_bytes().to_vec(),
        };
        let copy_len = bytes.len().min(call.memory().read_u32(optlen)? as usize);
        call.memory().write(optval, &bytes[..copy_len])?;
        call.memory().write(optlen, &(copy_len as u32).to_le_bytes())?;
        Ok(Action::Return(0))
    }

    /// Replaces the `ECONNRESET` that the kernel returns for `SO_ERROR` with the actual reason that the connection
    /// ended.
    fn translate_socket_error(&mut self, call: &Call, result: i64) -> CallResult<i64> {
        let inode = self.descriptor(call, call.fd())?.inode;
        if result == 0
            && call.memory().read_u32(call.args[3])? == Errno::ECONNRESET as u32
            && let Some(error) = self.sockets.take_error(inode)
        {
            call.memory().write(call.args[3], &(error as i32).to_le_bytes())?;
        }
        Ok(result)
    }
}

/// Handles `setsockopt` and `getsockopt` on a Unix socket. The kernel stores the options, but knows neither virtual
/// time nor virtual ids.
pub(super) fn handle_unix_option(call: &Call) -> Action {
    match (call.number, call.int_arg(1), call.int_arg(2)) {
        (S::setsockopt, SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => call.pass_then(record_unix_timeout),
        (S::getsockopt, SOL_SOCKET, libc::SO_PEERCRED) => call.pass_then(translate_peer_credentials),
        _ => Action::PassToKernel,
    }
}

fn record_unix_timeout(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result == 0 {
        let (inode, timeout) = (engine.descriptor(call, call.fd())?.inode, call.memory().read_timeval(call.args[3])?);
        let sockets = &mut engine.sockets;
        let timeouts = if call.int_arg(2) == libc::SO_RCVTIMEO {
            &mut sockets.receive_timeouts
        } else {
            &mut sockets.send_timeouts
        };
        timeouts.remove(&inode);
        timeouts.extend((!timeout.is_zero()).then_some((inode, timeout)));
    }
    Ok(result)
}

/// Replaces the real ids in a `ucred`. The pid is 0 if the socket has no peer.
fn translate_peer_credentials(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    let [_, _, _, optval, optlen, _] = call.args;
    let length = if result == 0 { call.memory().read_u32(optlen)? as usize } else { 0 };
    if length >= 4
        && let pid @ 1.. = call.memory().read_u32(optval)? as i32
    {
        let ucred = [engine.virtual_pid_for_host_pid(call.node, pid) as u32, VIRTUAL_UID, VIRTUAL_UID]
            .map(u32::to_le_bytes)
            .concat();
        call.memory().write(optval, &ucred[..length.min(ucred.len())])?;
    }
    Ok(result)
}

/// Returns a `tcp_info` in which only `tcpi_state` is set: 1 for established, 7 for closed, or 10 for listening.
fn tcp_info(socket: &Socket) -> Vec<u8> {
    let state = match socket.state {
        SocketState::Connection(_) => 1,
        SocketState::Bound(_) if socket.is_listening => 10,
        _ => 7,
    };
    let mut bytes = vec![0; 232];
    bytes[0] = state;
    bytes
}
