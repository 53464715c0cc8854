//! Selects the client behavior that a plan was recorded with, so that stored capsules replay.

use crate::ProgramCluster;

/// The plan format of new runs.
#[doc(hidden)]
pub const LATEST_FORMAT: u32 = DURABILITY_FORMAT;

/// The plan format of new runs of real programs.
pub const PROGRAMS_FORMAT: u32 = LATEST_FORMAT;

/// The first plan format with the current clients and with a fixed path for the project directory.
pub const MOUNTED_PROJECT_FORMAT: u32 = 5;

/// The first plan format whose programs do not see the host's resource limits, CPU features and file metadata.
pub const PORTABLE_FORMAT: u32 = 6;

/// The first plan format whose rules run until the very end and follow pages, and whose clients notice every kind of
/// lost login.
pub const EVIDENCE_FORMAT: u32 = 7;

/// The first plan format whose services stop and restart as containers do.
pub const CONTAINER_FORMAT: u32 = 8;

/// The first plan format whose recovery checks retry the failed actions, and whose engine has no legacy behavior.
#[doc(hidden)]
pub const RETRY_FORMAT: u32 = 9;

/// The first plan format whose simulated hosts have the TCP of Linux, and whose actions accept every status as a
/// refusal or a redirect.
#[doc(hidden)]
pub const KERNEL_FORMAT: u32 = 10;

/// The first plan format in which a create cannot undo an update, a design needs a reason to lose a write, and the
/// TCP of Linux loses packets and carries the requests to real programs.
#[doc(hidden)]
pub const DURABILITY_FORMAT: u32 = 11;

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
        match (plan_format, &self.date) {
            (MOUNTED_PROJECT_FORMAT.., _) => ClientVersion::Current,
            (_, Some(_)) => ClientVersion::Format4,
            (_, None) => ClientVersion::Format4Undated,
        }
    }
}
