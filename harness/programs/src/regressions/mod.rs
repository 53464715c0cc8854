//! Loads a regression test with the config that the checkout has now.
//!
//! The stored config is never run. It only shows which settings have changed since the test was saved.

mod scenario;

use std::path::Path;

use netsplit_core::capsule::Capsule;
use netsplit_core::judge::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{LoadError, Project, RuleStatus};
use netsplit_core::untrusted::sanitize;

use crate::config_types::ProgramCluster;
use crate::diagnosis::checks::blind_spots;
use crate::project::{find_current_config, is_in_checkout, require_project};
use crate::simulate::probes::{timeouts, topology};

impl Project for ProgramCluster {
    fn update_test(&self, file: &Path, capsule: &Capsule, registry: &Registry) -> Result<Option<Case>, LoadError> {
        if self.file.is_none() {
            require_project(capsule).map_err(LoadError::Unusable)?;
            return Ok(None);
        }

        let config_file = find_current_config(capsule, file).map_err(LoadError::Unusable)?;
        let current = crate::config::read(&config_file).map_err(|error| LoadError::Unusable(error.to_string()))?;
        // The capsule chooses the path, and a downloaded directory could bring a config of its own.
        let has_run_before = current.check_allowed().is_ok()
            || self.check_allowed().is_ok() && self.config_dir() == current.config_dir();
        if !has_run_before && !is_in_checkout(&config_file) {
            return Err(LoadError::Unusable(format!(
                "{} is not part of this checkout; if you trust it, run this command in its directory",
                sanitize(&config_file.display().to_string(), 300)
            )));
        }
        current.allow();
        let signature = netsplit_core::regressions::recorded_signature(file, capsule);
        scenario::check_names(&capsule.plan, signature.as_ref(), &current).map_err(LoadError::Outdated)?;
        scenario::check_storage(&capsule.plan, &current).map_err(LoadError::Outdated)?;
        let registry = registry.with_cluster(&observe(current, self, registry));
        scenario::apply(&capsule.plan, &registry)
            .map(Some)
            .map_err(|error| LoadError::Outdated(format!("the scenario does not fit the current config: {error}")))
    }

    fn rule_status(&self, trial: &Trial, signature: &Signature) -> RuleStatus {
        blind_spots::rule_status(trial, signature)
    }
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
