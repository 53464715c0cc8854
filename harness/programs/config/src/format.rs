//! What the plan formats mean for real programs.

use crate::{Behavior, LATEST_FORMAT, ProgramCluster};

/// The plan format of new runs of real programs.
pub const PROGRAMS_FORMAT: u32 = LATEST_FORMAT;

/// The behavior of the clients in a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientVersion {
    /// Format 4 without a date. Clients behave as in `Format4`, but they do not retry by default, and a client program
    /// is restarted after an `info` outcome.
    Format4Undated,
    /// Clients retry a write after HTTP 429, treat any 2xx status or non-null reply as success, omit `Content-Length`
    /// when the body is empty, and do not probe set membership.
    Format4,
    /// The behavior of new plans.
    Current,
}

impl ProgramCluster {
    /// Returns the client behavior for this cluster in a plan of the given format.
    #[doc(hidden)]
    pub fn client_version(&self, plan_format: u32) -> ClientVersion {
        match self.date {
            _ if Behavior::CurrentClients.is_in(plan_format) => ClientVersion::Current,
            Some(_) => ClientVersion::Format4,
            None => ClientVersion::Format4Undated,
        }
    }
}
