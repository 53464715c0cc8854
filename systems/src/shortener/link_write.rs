//! The writes that a node forwards to the node that executes them.

use serde::{Deserialize, Serialize};

/// A write to one link.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Write {
    Create {
        code: String,
        url: String,
    },
    Claim {
        alias: String,
        url: String,
    },
    Retarget {
        code: String,
        url: String,
    },
    /// Sets the target to `new` if the current target is `old`.
    CompareAndSet {
        code: String,
        old: String,
        new: String,
    },
    Delete {
        code: String,
    },
    /// Deletes the link if the current target is `old`.
    CompareAndDelete {
        code: String,
        old: String,
    },
}

impl Write {
    /// Returns the code of the link that is being written.
    pub(super) fn code(&self) -> &str {
        match self {
            Write::Create { code, .. }
            | Write::Retarget { code, .. }
            | Write::CompareAndSet { code, .. }
            | Write::CompareAndDelete { code, .. }
            | Write::Delete { code } => code,
            Write::Claim { alias, .. } => alias,
        }
    }
}
