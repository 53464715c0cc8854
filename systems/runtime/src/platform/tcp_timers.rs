//! The timers of TCP, for real programs and for simulated sockets. They follow RFC 6298, with the defaults of Linux.

use std::time::Duration;

/// The first retransmission timeout (RTO) of a handshake.
pub const HANDSHAKE_RTO: Duration = Duration::from_secs(1);

/// The minimum RTO of an established connection.
pub const MIN_RTO: Duration = Duration::from_millis(200);

/// The maximum RTO.
const MAX_RTO: Duration = Duration::from_mins(2);

/// The time after which an established connection fails if its data is not acknowledged. See `tcp_retries2` in `tcp(7)`.
pub const ACK_TIMEOUT: Duration = Duration::from_millis(924_600);

/// The time after which a connection attempt fails. See `tcp_syn_retries` in `tcp(7)`.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(131);

/// The number of retransmissions of a SYN that do not double the RTO. See `tcp_syn_linear_timeouts` in Linux's `ip-sysctl`.
const LINEAR_SYN_RETRIES: u32 = 4;

/// Like [`backoff`], for a SYN, which is sent again at 1, 2, 3, 4, 5, 7, 11, 19, 35 and 67 seconds.
pub fn syn_backoff(retry_count: u32) -> Duration {
    backoff(HANDSHAKE_RTO, retry_count.saturating_sub(LINEAR_SYN_RETRIES))
}

/// Returns the time until the next retransmission of a segment that has already been retransmitted `retry_count` times.
pub fn backoff(first_rto: Duration, retry_count: u32) -> Duration {
    (first_rto * 2_u32.pow(retry_count.min(10))).min(MAX_RTO)
}
