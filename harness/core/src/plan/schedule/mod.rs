//! Schedules as a person writes them: a TOML file with one table a fault.
//!
//! ```toml
//! [[fault]]
//! at = "3s"
//! for = "2s"
//! cut = [["n1", "n2"], ["n3"]]
//! kind = "drop"
//! ```
//!
//! Disks that are slower than the others break nothing, but another run comes of them: `[disks]` says how long a sync takes there.
//!
//! | part | what it is |
//! |---|---|
//! | `kinds` | the kinds of faults and their fields, as serde knows them: a new kind needs no line here |
//! | `write`, `read` | to a file and back |

mod kinds;
mod read;
#[cfg(test)]
mod tests;
mod write;

use std::collections::BTreeMap;

use netsplit_nemesis::Schedule;

#[doc(hidden)]
pub use crate::compat::in_plan_schedule::*;
pub use read::{ScheduleError, read};
pub use write::write;

/// What a file says of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScheduleFile {
    /// The faults.
    pub schedule: Schedule,
    /// How long a sync takes on nodes whose disks are slower than usual, in milliseconds.
    pub syncs_ms: BTreeMap<String, u64>,
}

/// The table of [`ScheduleFile::syncs_ms`].
const DISKS_TABLE: &str = "disks";

/// Fields of faults that hold names of hosts. The first that a fault has is written beside its name: `crash = ["n1"]`.
const HOST_FIELDS: [&str; 5] = ["sides", "links", "hosts", "from", "to"];

/// Fields that end so are written as durations, without it.
const MS_SUFFIX: &str = "_ms";
