//! Finds a failing run to use in report tests.

use std::time::Duration;

use netsplit_core::judge::signature::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;

/// Returns the run and anomaly signature of the first seed that has an anomaly. Panics if none of the first 20 seeds
/// has an anomaly.
pub(crate) fn find_failing_run(system: &str, workload: &str, nemesis: &str) -> (Trial, Signature) {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let first_failure = (0..20).find_map(|seed| {
        let case = Case::generate(seed, &config, &Registry::builtin()).expect("the config is valid");
        let trial = Trial::run(case).expect("the simulation should run");
        let signature = trial.signatures().into_iter().next()?;
        Some((trial, signature))
    });
    first_failure.expect("the buggy variant should fail within a few seeds")
}
