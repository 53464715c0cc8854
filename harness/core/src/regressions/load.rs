//! Loads a regression test.

use std::path::Path;

use super::RegressionStatus;
use crate::capsule::{Capsule, CapsuleError};
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::rerun_command::Launcher;

/// The reason why a regression test cannot start.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LoadError {
    /// The file or the checkout's config cannot be used.
    #[error("{0}")]
    Unusable(String),
    /// The scenario names something that the config no longer has.
    #[error(
        "{0}. After a rename, replace the old name wherever it is a whole word in the file. Otherwise, save a new test or delete this one"
    )]
    Outdated(String),
}

impl LoadError {
    /// Returns the status of the test.
    pub fn status(&self) -> RegressionStatus {
        match self {
            LoadError::Unusable(_) => RegressionStatus::Stale,
            LoadError::Outdated(_) => RegressionStatus::Unreached,
        }
    }
}

/// Reads the capsule in `file`, and applies its faults and operations to the current config of its project. A capsule
/// without a config file has nothing to update.
pub fn load(file: &Path, registry: &Registry) -> Result<(Capsule, Case), LoadError> {
    let (capsule, stored_case) = Capsule::read(file, registry).map_err(|error| {
        LoadError::Unusable(match error {
            CapsuleError::Format { .. } => {
                let command = Launcher::current().command("replay --keep");
                format!("{error}; then shrink the new run and save it over this file with `{command}`")
            }
            _ => format!("{error}; delete the file, or record it again with this version of netsplit"),
        })
    })?;

    let case = stored_case.deployment.update_test(file, &capsule, registry)?;
    Ok((capsule, case.unwrap_or(stored_case)))
}
