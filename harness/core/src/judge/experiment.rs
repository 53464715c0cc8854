//! Counterfactual experiments: reruns of a plan with a single change. Reports use the results to identify the cause of
//! an anomaly.

use serde::{Deserialize, Serialize};

use super::Overall;

/// A rerun that differs from the original run by a single change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Experiment {
    /// The ID of the schedule step that was changed, or `None` for [`Change::UsualDisks`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<u32>,
    /// The change that was applied.
    #[serde(flatten)]
    pub change: Change,
    /// Whether the rerun reproduced the anomaly.
    pub shows: bool,
    /// The overall verdict of the rerun.
    pub overall: Overall,
}

/// The change that an experiment makes to a fault or to the environment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "kebab-case")]
pub enum Change {
    /// The fault was removed.
    Without,
    /// The fault ended earlier.
    Shorter {
        /// The shortened duration of the fault, in milliseconds.
        lasts_ms: u64,
    },
    /// The partition of one link was delayed until a specific message had been delivered.
    LetsPass {
        /// The host that sent the message.
        from: String,
        /// The host that the message was addressed to.
        to: String,
        /// The time at which the message was sent, in milliseconds.
        sent_ms: u64,
    },
    /// All disks ran at their default speed.
    UsualDisks,
}
