//! Ends a run before a program's output fills the host's memory or disk.
//!
//! TCP has flow control, so a fast sender waits. Logs, standard output and datagrams have none, so they are counted
//! here.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::Error;
use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::output_limits::{MAX_LOG_BYTES, MAX_UNREAD_INPUT_BYTES, input_limit_message, log_limit_message};
use crate::program::NodeId;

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

impl OutputCounters {
    /// Adds `bytes` to the size of a node's log and returns the new size.
    fn add_log_bytes(&mut self, node: NodeId, bytes: u64) -> u64 {
        let log_size = self.log_bytes.entry(node).or_default();
        *log_size = log_size.saturating_add(bytes);
        *log_size
    }

    /// Adds `bytes` to the output produced at the instant `now` and returns the total for that instant.
    fn add_to_burst(&mut self, now: Duration, bytes: u64) -> u64 {
        if self.burst_time != now {
            (self.burst_time, self.burst_bytes) = (now, 0);
        }
        self.burst_bytes = self.burst_bytes.saturating_add(bytes);
        self.burst_bytes
    }
}

impl Engine {
    /// Counts bytes that a program is about to write to its node's log.
    pub(crate) fn count_log_bytes(&mut self, call: &Call, bytes: u64) -> Result<(), Error> {
        let log_size = self.output_counters.add_log_bytes(call.node, bytes);
        if log_size > MAX_LOG_BYTES { Err(self.limit_error(call.process, log_limit_message())) } else { Ok(()) }
    }

    /// Counts bytes that are about to be copied into an [`Event`](crate::Event).
    pub(crate) fn enforce_burst_limit(&mut self, call: &Call, bytes: u64) -> Result<(), Error> {
        if self.output_counters.add_to_burst(self.time.now(), bytes) <= MAX_BURST_BYTES {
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
