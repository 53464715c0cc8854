//! Hand-written fault schedules. A schedule is a TOML file with one table per fault.
//!
//! ```toml
//! [[fault]]
//! at = "3s"
//! for = "2s"
//! cut = [["n1", "n2"], ["n3"]]
//! kind = "drop"
//! ```
//!
//! Slow disks are not faults, but they change the run. The `[disks]` table sets the fsync latency of each slow disk.
//!
//! | Module | Purpose |
//! |---|---|
//! | `kinds` | Obtains the fault kinds and their fields from serde, so a new kind needs no change here |
//! | `write`, `read` | Serialize and parse schedule files |

mod kinds;
mod read;
#[cfg(test)]
mod tests;
mod write;

use std::collections::BTreeMap;

use netsplit_nemesis::Schedule;

pub use read::{ScheduleError, read};
pub use write::write;

/// The contents of a schedule file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScheduleFile {
    /// The fault schedule.
    pub schedule: Schedule,
    /// The fsync latency of each node whose disk is slower than the default, in milliseconds.
    pub syncs_ms: BTreeMap<String, u64>,
}

/// The name of the TOML table that holds [`ScheduleFile::syncs_ms`].
const DISKS_TABLE: &str = "disks";

/// The fault fields that contain host names. The first of these that a fault has is written under the fault's name, as
/// in `crash = ["n1"]`.
const HOST_FIELDS: [&str; 6] = ["sides", "links", "hosts", "from", "to", "peers"];

/// The suffix of fields that are written as durations. The suffix is omitted in the file.
const MS_SUFFIX: &str = "_ms";
