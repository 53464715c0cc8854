//! Does what was published of well-known servers show here, and is it gone with the setting that is said to hold?
//!
//! | part | what it is |
//! |---|---|
//! | [`describe`] | the tables |
//! | `cpu` | what a search took, programs and all |
//!
//! A server is run with the seeds of `netsplit run` until its finding shows. That run is shrunk, and the setting that is said to hold is run
//! with the same seeds and more. Each of the three has a third of the budget: how far they come hangs on the machine, but not what
//! a run shows.

mod cpu;
pub mod describe;

use std::process::Command;
use std::time::Duration;

use crate::cluster::find_installed_program;
use crate::cluster::ready_made::{BUILT_IN_CLUSTERS, BuiltInServer};
#[doc(hidden)]
pub use crate::compat::in_servers::*;
use crate::costs;
use crate::date;
use crate::judge::Overall;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::default_mix::choose;
use crate::plan::{BadConfig, Config};
use crate::registry::Registry;
use crate::shrink::{Options, Shrunk, shrink};
use cpu::CpuInstant;
use netsplit_campaign::SweepError;

/// What runs of the seeds from 0 showed.
#[derive(Clone, Debug, Default)]
pub struct SeedResults {
    /// How many were made.
    pub made: u64,
    /// How many could be judged.
    pub judged: u64,
    /// How many broke a promise.
    pub broken: u64,
    /// The first that did, and how.
    pub first: Option<(Trial, Signature)>,
    /// Why there was no other run, if one could not be made.
    pub not_run: Option<String>,
    /// What they took.
    pub cpu: Duration,
}

/// How a server fared.
#[derive(Clone, Debug)]
pub struct ServerResult {
    /// The server, as it is said to fail.
    pub server: BuiltInServer,
    /// What the program says of its version.
    pub version: String,
    /// The day that its clocks showed.
    pub date: String,
    /// Its runs, until one broke a promise.
    pub runs: SeedResults,
    /// The smallest run that does; `None` also where two runs of it differ.
    pub smallest: Option<Shrunk>,
    /// The setting that is said to hold, and its runs.
    pub holds: Option<(&'static BuiltInServer, SeedResults)>,
    /// Its machines, its outage when one of them dies, and a write over long links.
    pub costs: [String; 3],
}

/// How long a search may go on.
#[derive(Clone, Copy)]
pub struct Budget<'a> {
    /// The most seeds of one setting.
    pub seeds: u64,
    /// CPU time for each server, with that of its programs.
    pub cpu: Duration,
    /// Asked between two runs: after a yes there is no other.
    pub stop: &'a (dyn Fn() -> bool + Sync),
}

/// Those of which a finding is published.
pub fn servers() -> impl Iterator<Item = &'static BuiltInServer> {
    BUILT_IN_CLUSTERS.iter().filter(|server| server.published.is_some())
}

/// Looks for what was published of a server.
pub fn reproduce_finding(
    server: &'static BuiltInServer,
    budget: Budget<'_>,
    registry: &Registry,
) -> Result<ServerResult, SweepError> {
    let (date, phase_budget) = (date::today(), budget.cpu / 3);
    let registry_for = |server: &BuiltInServer| registry.with_cluster(&server.cluster().with_default_date(&date));
    let must_stop = |runs: &SeedResults| runs.made >= budget.seeds || (budget.stop)();
    let description = &server.story;
    let is_published = |signature: &Signature| {
        description.failures.is_empty() || description.best_explanation(&signature.anomaly).is_some()
    };
    let runs = run_seeds(&registry_for(server), is_published, |runs| {
        runs.broken > 0 || runs.cpu >= phase_budget || must_stop(runs)
    })?;
    let options = Options { jobs: 1, budget: phase_budget, stop: budget.stop, progress: &|_, _| () };
    let shrunk = runs.first.clone().and_then(|(trial, signature)| shrink(trial, &signature, &options).ok());
    let is_enough = |stronger_runs: &SeedResults| {
        (stronger_runs.made >= runs.made && stronger_runs.cpu >= phase_budget) || must_stop(stronger_runs)
    };
    let stronger = description.failures.first().and_then(|failure| server.variant(failure.variant?));
    let stronger_result = stronger
        .map(|variant| run_seeds(&registry_for(variant), |_| true, is_enough).map(|runs| (variant, runs)))
        .transpose()?;
    let costs =
        if (budget.stop)() { Default::default() } else { costs::measure_cells(server.name, &registry_for(server)) };
    Ok(ServerResult {
        server: *server,
        version: query_version(server),
        date,
        runs,
        smallest: shrunk,
        holds: stronger_result,
        costs,
    })
}

/// Runs seed after seed until `is_done`. A run is broken by what `is_relevant`.
fn run_seeds(
    registry: &Registry,
    is_relevant: impl Fn(&Signature) -> bool,
    is_done: impl Fn(&SeedResults) -> bool,
) -> Result<SeedResults, SweepError> {
    let (mut runs, start) = (SeedResults::default(), CpuInstant::now());
    while !is_done(&runs) {
        let trial = Trial::run(generate_case(runs.made, registry)?);
        runs.cpu = start.elapsed();
        let trial = match trial {
            Ok(trial) => trial,
            Err(reason) => return Ok(SeedResults { not_run: Some(reason.to_string()), ..runs }),
        };
        runs.made += 1;
        let violation = trial.signatures().into_iter().find(&is_relevant);
        runs.judged += u64::from(violation.is_some() || trial.results.overall == Overall::Valid);
        if let Some(signature) = violation {
            runs.broken += 1;
            runs.first.get_or_insert((trial, signature));
        }
    }
    Ok(runs)
}

/// The case that `netsplit run` has for a seed.
fn generate_case(seed: u64, registry: &Registry) -> Result<Case, BadConfig> {
    let defaults = Config::for_first_system(registry).expect("a built-in server has a workload");
    let (workload, nemesis) = choose(registry, registry.system(&defaults.system)?, seed, (None, None));
    Case::generate(seed, &Config { workload, nemesis, ..defaults }.with_default_load(seed, registry), registry)
}

/// The first number with dots that the program prints about itself.
fn query_version(server: &BuiltInServer) -> String {
    let [program, arguments @ ..] = server.server.version else { return String::new() };
    let output =
        find_installed_program(program).and_then(|program| Command::new(program).args(arguments).output().ok());
    let output = output.map(|output| [output.stdout, output.stderr].concat()).unwrap_or_default();
    find_version_number(&String::from_utf8_lossy(&output)).to_owned()
}

fn find_version_number(output: &str) -> &str {
    let words = output.split(|c: char| !(c.is_ascii_alphanumeric() || c == '.'));
    let numbers = words.map(|word| word.trim_start_matches(|c: char| !c.is_ascii_digit()).trim_end_matches('.'));
    numbers.into_iter().find(|word| word.contains('.')).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_version_in_program_output() {
        for (output, expected) in [
            ("nats-server: v2.9.10", "2.9.10"),
            ("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0", "7.0.15"),
            ("postgres (PostgreSQL) 15.13 (Debian 15.13-0+deb12u1)", "15.13"),
            ("Apache ZooKeeper, version 3.8.0 2022-02-25 08:49 UTC", "3.8.0"),
            ("no number", ""),
        ] {
            assert_eq!(find_version_number(output), expected);
        }
    }

    #[test]
    fn every_server_gets_long_tolerated_faults_and_varied_loads() {
        for server in servers() {
            let cluster = server.cluster();
            assert!(cluster.timeouts.is_some(), "`netsplit run` would generate different faults for {}", server.name);
            let registry = Registry::builtin().with_cluster(&cluster);
            let cases: Vec<Case> = (0..15).map(|seed| generate_case(seed, &registry).expect(server.name)).collect();
            assert!(cases.iter().all(|case| !case.has_unclaimed_faults()), "{}", server.name);
            assert!(cases.iter().flat_map(|case| &case.schedule).any(|step| step.lasts_ms > 10_000));
            let leader_cases = cases.iter().filter(|case| case.nemesis == "leader" && case.nodes.len() > 1);
            let mut steps = leader_cases.flat_map(|case| &case.schedule);
            assert!(steps.all(|step| step.fault.targets() == [netsplit_nemesis::Target::Leader]), "{}", server.name);
            assert!(cases.iter().any(|case| case.scripts.len() != cases[0].scripts.len()));
        }
    }
}
