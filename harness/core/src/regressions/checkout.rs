//! Loads a regression test with the config that the checkout has now.
//!
//! The stored config is never run. It only shows which settings have changed since the test was saved.

use std::path::Path;

use super::{RegressionStatus, scenario};
use crate::capsule::{Capsule, CapsuleError, is_in_checkout};
use crate::config::ProgramCluster;
use crate::config::plugin::program_support;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::simulate::{timeouts, topology};
use crate::untrusted::sanitize;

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
                format!("{error}; then shrink the new run and save it over this file with `netsplit replay --keep`")
            }
            _ => format!("{error}; delete the file, or record it again with this version of netsplit"),
        })
    })?;
    let Some(stored) = capsule.plan.cluster.as_ref().filter(|cluster| cluster.file.is_some()) else {
        capsule.require_project().map_err(LoadError::Unusable)?;
        return Ok((capsule, stored_case));
    };
    let config_file = capsule.find_current_config(file).map_err(LoadError::Unusable)?;
    let current = program_support().read(&config_file).map_err(LoadError::Unusable)?;
    // The capsule chooses the path, and a downloaded directory could bring a config of its own.
    let has_run_before = program_support().is_allowed(&current)
        || program_support().is_allowed(stored) && stored.config_dir() == current.config_dir();
    if !has_run_before && !is_in_checkout(&config_file) {
        return Err(LoadError::Unusable(format!(
            "{} is not part of this checkout; if you trust it, run this command in its directory",
            sanitize(&config_file.display().to_string(), 300)
        )));
    }
    current.allow();
    let signature = super::recorded_signature(file, &capsule);
    scenario::check_names(&capsule.plan, signature.as_ref(), &current).map_err(LoadError::Outdated)?;
    scenario::check_storage(&capsule.plan, &current).map_err(LoadError::Outdated)?;
    let registry = registry.with_cluster(&observe(current, stored, registry));
    let case = scenario::apply(&capsule.plan, &registry)
        .map_err(|error| LoadError::Outdated(format!("the scenario does not fit the current config: {error}")))?;
    Ok((capsule, case))
}

/// Completes `current` with the options of the recorded run, and with what a run without faults shows.
fn observe(mut current: ProgramCluster, stored: &ProgramCluster, registry: &Registry) -> ProgramCluster {
    current.date = current.date.or_else(|| stored.date.clone());
    // The signature contains the name, which by default changes with the name of the program.
    if current.system().name != stored.system().name {
        current.name = Some(stored.system().name.to_owned());
    }
    if stored.real_time {
        current = current.into_real_time();
    }
    current = topology::decide_kind(&current);
    if current.application.measure_startup {
        current = timeouts::measure_startup(&registry.with_cluster(&current)).unwrap_or(current);
    }
    current
}
