//! The leader lease, during which a leader serves reads without contacting the followers.
//!
//! A follower that hears from the leader refuses to vote for the minimum election timeout. Once a majority has
//! acknowledged a round, no other node can become the leader until that long after the round started. The leader
//! measures this time on [`crate::node::clock::Clock`], so a clock that falls behind can cause a stale read.
//!
//! Source: Ongaro's dissertation, sections 6.4.1 and 4.2.3.

use std::collections::VecDeque;
use std::time::Duration;

use super::consensus::ElectionTimeout;

/// The length of a lease as a percentage of the minimum election timeout. The remainder allows for clock drift.
const LEASE_PERCENT: u32 = 90;

/// The lease of one leader in one term.
#[derive(Debug, Default)]
pub(super) struct Lease {
    /// The monotonic time at which the leader starts the next renewal.
    pub(super) renew_at: Duration,
    /// The round of each unconfirmed renewal, with the clock time until which it extends the lease.
    renewals: VecDeque<(u64, Duration)>,
    /// The clock time at which the lease ends.
    expires_at: Duration,
}

impl Lease {
    /// Records that `round` starts at `clock_time`, before any of its messages is sent.
    pub(super) fn start_renewal(&mut self, round: u64, clock_time: Duration, timeout: ElectionTimeout) {
        self.renewals.push_back((round, clock_time + timeout.minimum() * LEASE_PERCENT / 100));
    }

    /// Extends the lease after a majority has acknowledged `confirmed_round`.
    pub(super) fn confirm(&mut self, confirmed_round: u64) {
        while let Some(&(round, expires_at)) = self.renewals.front()
            && round <= confirmed_round
        {
            self.expires_at = expires_at;
            self.renewals.pop_front();
        }
    }

    pub(super) fn is_valid_at(&self, clock_time: Duration) -> bool {
        clock_time < self.expires_at
    }
}
