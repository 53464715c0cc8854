//! Keeps the differences from Linux with which stored runs were recorded, so that those runs still replay.

use crate::engine::Engine;

/// The behavior of the engine, named after the plan format that introduced it or last used it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Revision {
    Format7,
    Format8,
    Format9,
}

impl Engine {
    /// Restores the differences from Linux with which the runs up to plan format 7 were recorded.
    pub fn keep_legacy_behavior(&mut self) {
        self.revision = Revision::Format7;
    }

    /// Restores the differences from Linux with which the runs of plan format 8 were recorded.
    pub fn keep_format_8_behavior(&mut self) {
        self.revision = Revision::Format8;
    }

    pub(crate) fn is_legacy(&self) -> bool {
        self.revision == Revision::Format7
    }
}
