//! What a run would have shown, had one thing been different: each was really run. By these a report names causes.

use serde::{Deserialize, Serialize};

use super::Overall;

/// A run that differs from another in one thing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Experiment {
    /// The step of the schedule that was changed; `None` for [`Change::UsualDisks`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<u32>,
    /// What was different about it.
    #[serde(flatten)]
    pub change: Change,
    /// Whether it showed the same anomaly again.
    pub shows: bool,
    /// What that run showed as a whole.
    pub overall: Overall,
}

/// How a fault was changed, or what else.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "kebab-case")]
pub enum Change {
    /// It was left out.
    Without,
    /// It ended earlier.
    Shorter {
        /// How long it lasted, in milliseconds.
        lasts_ms: u64,
    },
    /// It cut one link only when a message had passed there.
    LetsPass {
        /// Who sent the message.
        from: String,
        /// Whom it was for.
        to: String,
        /// When it was sent, in milliseconds.
        sent_ms: u64,
    },
    /// No disk was slower than usual.
    UsualDisks,
}
