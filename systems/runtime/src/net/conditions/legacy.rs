//! The links of plans that lack `Behavior::LossyKernels`, where TCP never loses a segment, or
//! `Behavior::LinearSynTimeouts`.

use std::sync::Arc;

use netsplit_platform::tcp_timers::SynTimers;

use super::LinkConditions;

impl LinkConditions {
    /// Gives each host a kernel that loses no segment and delivers a large write at once.
    #[must_use]
    pub fn with_lossless_kernels(self) -> LinkConditions {
        LinkConditions { kernels: Some(Arc::default()), ..self }
    }

    /// Makes every retransmission of a SYN double the timeout.
    #[must_use]
    pub fn with_exponential_syn_timers(self) -> LinkConditions {
        LinkConditions { syn_timers: SynTimers::EXPONENTIAL, ..self }
    }

    /// Randomly decides whether a write waits for a retransmission, which imitates a lost segment.
    pub(crate) fn delays_write(&self, from: &str, to: &str) -> bool {
        !self.has_lossy_kernels && self.loses_segment(from, to)
    }
}
