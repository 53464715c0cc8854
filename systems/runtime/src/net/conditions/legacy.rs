//! The links of plans that lack `Behavior::LossyKernels`, where TCP never loses a segment.

use std::sync::Arc;

use super::LinkConditions;

impl LinkConditions {
    /// Gives each host a kernel that loses no segment and delivers a large write at once.
    #[must_use]
    pub fn with_lossless_kernels(self) -> LinkConditions {
        LinkConditions { kernels: Some(Arc::default()), ..self }
    }

    /// Randomly decides whether a write waits for a retransmission, which imitates a lost segment.
    pub(crate) fn delays_write(&self, from: &str, to: &str) -> bool {
        !self.has_lossy_kernels && self.loses_segment(from, to)
    }
}
