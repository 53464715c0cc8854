//! Validates the options that a program gets or sets on a TCP or UDP socket.
//!
//! Servers detect kernel features by setting an option, and rely on the feature if the call succeeds. The engine
//! therefore rejects options that Linux 6.1 does not have. It also rejects features that it does not emulate, if they
//! would change the data that a program reads or writes.

use nix::errno::Errno;
use nix::libc::{self, IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET};

use super::addresses::IpFamily;
use super::ports::{Socket, SocketState};

const SO_ZEROCOPY: i32 = 60;

/// Returns whether the socket has this level of options.
fn supports_option_level(socket: &Socket, level: i32) -> bool {
    match level {
        SOL_SOCKET | IPPROTO_IP => true,
        IPPROTO_IPV6 => socket.family == IpFamily::V6,
        IPPROTO_TCP => socket.is_tcp(),
        IPPROTO_UDP => !socket.is_tcp(),
        _ => false,
    }
}

/// Returns whether Linux 6.1 has an option with this number.
fn option_exists(level: i32, name: i32) -> bool {
    matches!(
        (level, name),
        (SOL_SOCKET, 1..=75)
            | (IPPROTO_IP, 1..=25 | 32..=50)
            | (IPPROTO_IPV6, 1..=11 | 16..=36 | 42..=78)
            | (IPPROTO_TCP, 1..=14 | 16..=37)
            | (IPPROTO_UDP, 1 | 100..=104)
    )
}

/// Checks that `getsockopt` may read this option, and returns the call's error otherwise.
pub(super) fn validate_getsockopt(socket: &Socket, level: i32, name: i32) -> Result<(), Errno> {
    if matches!(socket.state, SocketState::Netlink(_)) {
        Ok(())
    } else if !supports_option_level(socket, level) {
        Err(if socket.family == IpFamily::V4 { Errno::EOPNOTSUPP } else { Errno::ENOPROTOOPT })
    } else if !option_exists(level, name) {
        Err(Errno::ENOPROTOOPT)
    } else {
        Ok(())
    }
}

/// Checks that `setsockopt` may set this option to `value`, and returns the call's error otherwise.
pub(super) fn validate_setsockopt(socket: &Socket, level: i32, name: i32, value: &[u8]) -> Result<(), Errno> {
    if matches!(socket.state, SocketState::Netlink(_)) {
        return Ok(());
    }
    if !supports_option_level(socket, level) || !option_exists(level, name) {
        return Err(Errno::ENOPROTOOPT);
    }
    let int_value = value.first_chunk().map(|&bytes| i32::from_le_bytes(bytes));
    let check_range =
        |min, max| int_value.filter(|int_value| (min..=max).contains(int_value)).map(drop).ok_or(Errno::EINVAL);
    match (level, name) {
        (IPPROTO_TCP, libc::TCP_ULP) => Err(Errno::ENOENT),
        (IPPROTO_TCP, libc::TCP_CONGESTION) => match value.split(|&byte| byte == 0).next() {
            Some(b"cubic" | b"reno") => Ok(()),
            _ => Err(Errno::ENOENT),
        },
        (SOL_SOCKET | IPPROTO_TCP | IPPROTO_UDP, _) if int_value.is_none() => Err(Errno::EINVAL),
        (IPPROTO_TCP, libc::TCP_INFO)
        | (
            SOL_SOCKET,
            libc::SO_TYPE
            | libc::SO_ERROR
            | libc::SO_PEERCRED
            | libc::SO_SNDLOWAT
            | libc::SO_ACCEPTCONN
            | libc::SO_PROTOCOL
            | libc::SO_DOMAIN,
        ) => Err(Errno::ENOPROTOOPT),
        // A program would wait for completion notifications on the error queue, which is always empty.
        (SOL_SOCKET, SO_ZEROCOPY) if int_value != Some(0) => Err(Errno::EOPNOTSUPP),
        (SOL_SOCKET, libc::SO_LINGER) if value.len() < 8 => Err(Errno::EINVAL),
        (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => {
            let microseconds = value.get(8..).and_then(<[u8]>::first_chunk).ok_or(Errno::EINVAL)?;
            if u64::from_le_bytes(*microseconds) < 1_000_000 { Ok(()) } else { Err(Errno::EDOM) }
        }
        (IPPROTO_TCP, libc::TCP_KEEPIDLE | libc::TCP_KEEPINTVL) => check_range(1, 32767),
        (IPPROTO_TCP, libc::TCP_KEEPCNT | libc::TCP_SYNCNT) => check_range(1, 127),
        (IPPROTO_TCP, libc::TCP_USER_TIMEOUT) => check_range(0, i32::MAX),
        (IPPROTO_UDP, libc::UDP_SEGMENT) => check_range(0, 65535),
        _ => Ok(()),
    }
}
