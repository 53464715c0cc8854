//! Reproduces published findings in well-known servers, and checks that a stronger setting prevents them.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`describe`] | Formats the result tables. |
//! | `cpu` | Measures the CPU time of a search, including the server processes. |
//!
//! A server runs with the same seeds as `netsplit run` until its finding appears. The failing run is then shrunk.
//! Finally, the stronger setting runs with the same seeds and possibly more. Each of the three phases gets a third of
//! the budget. The speed of the machine affects how far a phase gets, but not the result of any run.

mod cpu;
pub mod describe;

use std::process::Command;
use std::time::Duration;

use netsplit_campaign::SweepError;
use netsplit_programs::config_types::find_installed_program;
use netsplit_programs::servers::BuiltInServer;

use crate::judge::{Overall, Signature};
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, Setting};
use crate::registry::Registry;
use crate::shrink::{Options, ShrinkResult, shrink};
use crate::{costs, date};

/// The combined results of consecutive seeds, starting at seed 0.
#[derive(Clone, Debug, Default)]
pub struct SeedResults {
    /// The number of runs that were executed.
    pub made: u64,
    /// The number of runs with a conclusive result.
    pub judged: u64,
    /// The number of runs that violated a guarantee.
    pub broken: u64,
    /// The first failing run and its signature.
    pub first: Option<(Trial, Signature)>,
    /// The error that ended the search, if a run could not be executed.
    pub not_run: Option<String>,
    /// The total CPU time of the runs.
    pub cpu: Duration,
}

/// The results for one server.
#[derive(Clone, Debug)]
pub struct ServerResult {
    /// The server, in the configuration that is reported to fail.
    pub server: BuiltInServer,
    /// The version that the server program reports.
    pub version: String,
    /// The date on the simulated clocks.
    pub date: String,
    /// The server's runs, up to the first violation.
    pub runs: SeedResults,
    /// The shrunk failing run. `None` if no run failed or if shrinking failed, for example because the run is not
    /// deterministic.
    pub smallest: Option<ShrinkResult>,
    /// The stronger setting that should prevent the anomaly, and its runs.
    pub holds: Option<(&'static BuiltInServer, SeedResults)>,
    /// The number of hosts, the write downtime when a host fails, and the write latency over a WAN.
    pub costs: [String; 3],
}

/// The limits on the search for a finding.
#[derive(Clone, Copy)]
pub struct Budget<'a> {
    /// The maximum number of seeds per setting.
    pub seeds: u64,
    /// The CPU time for each server, including the time of the server's processes.
    pub cpu: Duration,
    /// Called between runs. Once it returns `true`, no further run starts.
    pub stop: &'a (dyn Fn() -> bool + Sync),
}

/// Returns the built-in servers that have a published finding.
pub fn servers_with_findings() -> impl Iterator<Item = &'static BuiltInServer> {
    netsplit_programs::servers::BUILT_IN_CLUSTERS.iter().filter(|server| server.published.is_some())
}

/// Tries to reproduce a server's published finding.
pub fn reproduce_finding(
    server: &'static BuiltInServer,
    budget: Budget<'_>,
    registry: &Registry,
) -> Result<ServerResult, SweepError> {
    let (date, phase_budget) = (date::today(), budget.cpu / 3);
    let registry_for = |server: &BuiltInServer| registry.with_cluster(&server.cluster().with_default_date(&date));
    let must_stop = |runs: &SeedResults| runs.made >= budget.seeds || (budget.stop)();
    let description = &server.story;
    let is_published_finding = |signature: &Signature| {
        description.failures.is_empty() || description.best_explanation(&signature.anomaly).is_some()
    };
    let runs = run_seeds(&registry_for(server), is_published_finding, |runs| {
        runs.broken > 0 || runs.cpu >= phase_budget || must_stop(runs)
    })?;
    let options = Options { budget: phase_budget, stop: budget.stop, ..Options::default() };
    let shrunk = runs.first.clone().and_then(|(trial, signature)| shrink(trial, &signature, &options).ok());
    let has_enough_runs = |stronger_runs: &SeedResults| {
        (stronger_runs.made >= runs.made && stronger_runs.cpu >= phase_budget) || must_stop(stronger_runs)
    };
    let stronger_variant = description.failures.first().and_then(|failure| server.variant(failure.variant?));
    let stronger_result = stronger_variant
        .map(|variant| run_seeds(&registry_for(variant), |_| true, has_enough_runs).map(|runs| (variant, runs)))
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

/// Runs consecutive seeds until `is_done` returns `true`. A run fails if `is_relevant` accepts one of its signatures.
fn run_seeds(
    registry: &Registry,
    is_relevant: impl Fn(&Signature) -> bool,
    is_done: impl Fn(&SeedResults) -> bool,
) -> Result<SeedResults, SweepError> {
    let (mut runs, start_time) = (SeedResults::default(), cpu::used_time());
    while !is_done(&runs) {
        let trial = Trial::run(generate_case(runs.made, registry)?);
        runs.cpu = cpu::used_time().saturating_sub(start_time);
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

/// Returns the case that `netsplit run` generates for `seed`.
fn generate_case(seed: u64, registry: &Registry) -> Result<Case, BadConfig> {
    let defaults = Config::for_first_system(registry).expect("a built-in server has a workload");
    let open = [Setting::Workload, Setting::Nemesis, Setting::Clients, Setting::Rate];
    Case::generate(seed, &defaults.leaving_to_seed(open), registry)
}

/// Runs the server's version command and returns the first dotted number in its output.
fn query_version(server: &BuiltInServer) -> String {
    let [program, arguments @ ..] = server.server.version else { return String::new() };
    let output =
        find_installed_program(program).and_then(|program| Command::new(program).args(arguments).output().ok());
    let output = output.map_or_default(|output| [output.stdout, output.stderr].concat());
    find_version_number(&String::from_utf8_lossy(&output)).to_owned()
}

fn find_version_number(output: &str) -> &str {
    let words = output.split(|c: char| !(c.is_ascii_alphanumeric() || c == '.'));
    let mut numbers = words.map(|word| word.trim_start_matches(|c: char| !c.is_ascii_digit()).trim_end_matches('.'));
    numbers.find(|word| word.contains('.')).unwrap_or_default()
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
        let mut leader_step_count = 0;
        for server in servers_with_findings() {
            let cluster = server.cluster();
            assert!(cluster.timeouts.is_some(), "`netsplit run` would generate different faults for {}", server.name);
            let registry = Registry::builtin().with_cluster(&cluster);
            let cases: Vec<Case> = (0..15).map(|seed| generate_case(seed, &registry).expect(server.name)).collect();
            assert!(cases.iter().all(|case| !case.has_unclaimed_faults()), "{}", server.name);
            assert!(cases.iter().flat_map(|case| &case.schedule).any(|step| step.lasts_ms > 10_000));
            let leader_cases = cases.iter().filter(|case| case.nemesis == "leader" && case.nodes.len() > 1);
            for step in leader_cases.flat_map(|case| &case.schedule) {
                assert_eq!(step.fault.targets(), [netsplit_nemesis::Target::Leader], "{}", server.name);
                leader_step_count += 1;
            }
            assert!(cases.iter().any(|case| case.scripts.len() != cases[0].scripts.len()));
        }
        assert!(leader_step_count > 0);
    }
}
