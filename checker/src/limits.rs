//! The resource limits at which a search gives up and returns an unknown verdict.

use std::time::{Duration, Instant};

use crate::Cause;

/// The resource limits for one check. Exceeding any limit results in [`Verdict::Unknown`](crate::Verdict::Unknown).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum number of search states held in memory at once, across all objects.
    pub states: u64,
    /// The maximum size of the checker's tables in bytes, across all objects and excluding the history.
    pub bytes: u64,
    /// The maximum wall-clock time.
    pub time: Duration,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits { states: 20_000_000, bytes: 2 << 30, time: Duration::from_mins(1) }
    }
}

/// The resource limits of one search, and the time at which it started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Budget {
    pub(crate) limits: Limits,
    start_time: Instant,
    /// The number of objects that share the effort budget for explaining violations.
    pub(crate) object_count: u64,
}

impl Budget {
    /// Creates a budget whose time limit starts now.
    #[expect(clippy::disallowed_methods, reason = "a time limit has to read the real clock")]
    pub(crate) fn start(limits: Limits) -> Budget {
        Budget { limits, start_time: Instant::now(), object_count: 1 }
    }

    /// Returns the budget for one of `search_count` concurrent searches over `object_count` objects in total. The state
    /// and memory limits are divided equally, and the deadline stays the same.
    pub(crate) fn split_among(self, search_count: usize, object_count: usize) -> Budget {
        let search_count = search_count.max(1) as u64;
        let limits = Limits {
            states: self.limits.states / search_count,
            bytes: self.limits.bytes / search_count,
            ..self.limits
        };
        Budget { limits, object_count: object_count.max(1) as u64, ..self }
    }

    /// Returns an error if `bytes` exceeds the memory limit.
    pub(crate) fn check_memory(&self, bytes: usize) -> Result<(), Cause> {
        if bytes as u64 > self.limits.bytes { Err(Cause::Memory(self.limits.bytes)) } else { Ok(()) }
    }

    /// Returns an error if the time limit has passed.
    pub(crate) fn check_deadline(&self) -> Result<(), Cause> {
        if self.start_time.elapsed() >= self.limits.time { Err(Cause::Time(self.limits.time)) } else { Ok(()) }
    }
}
