//! Ends a run before a program's output fills the host's memory or disk.
//!
//! TCP has flow control, so a fast sender waits. Logs, standard output and datagrams have none, so they are counted
//! here.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::engine::{Call, Engine};
use crate::output_limits::{MAX_LOG_BYTES, MAX_UNREAD_INPUT_BYTES, input_limit_message, log_limit_message};
use crate::{Error, NodeId};

/// The maximum number of bytes of standard output and datagrams that all programs produce at one instant of virtual
/// time. These bytes stay in memory until [`Engine::run`] returns.
const MAX_BURST_BYTES: u64 = 64 << 20;

/// Counts the output that has no flow control.
#[derive(Debug, Default)]
pub(crate) struct OutputCounters {
    log_bytes: BTreeMap<NodeId, u64>,
    /// The virtual time that `burst_bytes` refers to.
    burst_time: Duration,
    burst_bytes: u64,
}

impl Engine {
    /// Counts bytes that a program is about to write to its node's log.
    pub(crate) fn count_log_bytes(&mut self, call: &Call, bytes: u64) -> Result<(), Error> {
        let log_size = self.output_counters.log_bytes.entry(call.node).or_default();
        *log_size = log_size.saturating_add(bytes);
        if *log_size > MAX_LOG_BYTES { Err(self.limit_error(call.process, log_limit_message())) } else { Ok(()) }
    }

    /// Counts bytes that are about to be copied into an [`Event`](crate::Event).
    pub(crate) fn enforce_burst_limit(&mut self, call: &Call, bytes: u64) -> Result<(), Error> {
        let OutputCounters { burst_time, burst_bytes, .. } = &mut self.output_counters;
        if *burst_time != self.time.now() {
            *burst_time = self.time.now();
            *burst_bytes = 0;
        }
        *burst_bytes = burst_bytes.saturating_add(bytes);
        if *burst_bytes <= MAX_BURST_BYTES {
            return Ok(());
        }
        let description = format!("printed or sent more than {} MiB without a pause", MAX_BURST_BYTES >> 20);
        Err(self.limit_error(call.process, description))
    }

    /// Returns an error if too much input is waiting for a program.
    pub(crate) fn check_unread_input(&self) -> Result<(), Error> {
        let offender = self.nodes.iter().find_map(|node| {
            node.main.filter(|_| {
                node.stdio_pipes.as_ref().is_some_and(|pipes| pipes.pending_input.len() > MAX_UNREAD_INPUT_BYTES)
            })
        });
        offender.map_or(Ok(()), |process| Err(self.limit_error(process, input_limit_message())))
    }
}
