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

use crate::cluster::installed;
use crate::cluster::ready_made::{READY_MADE, ReadyMade};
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
use cpu::Cpu;
use netsplit_campaign::NotRun;

/// What runs of the seeds from 0 showed.
#[derive(Clone, Debug, Default)]
pub struct Runs {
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
    pub server: ReadyMade,
    /// What the program says of its version.
    pub version: String,
    /// The day that its clocks showed.
    pub date: String,
    /// Its runs, until one broke a promise.
    pub runs: Runs,
    /// The smallest run that does; `None` also where two runs of it differ.
    pub smallest: Option<Shrunk>,
    /// The setting that is said to hold, and its runs.
    pub holds: Option<(&'static ReadyMade, Runs)>,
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
pub fn servers() -> impl Iterator<Item = &'static ReadyMade> {
    READY_MADE.iter().filter(|one| one.published.is_some())
}

/// Looks for what was published of a server.
pub fn look_for(server: &'static ReadyMade, budget: Budget<'_>, registry: &Registry) -> Result<ServerResult, NotRun> {
    let (date, third) = (date::today(), budget.cpu / 3);
    let of = |server: &ReadyMade| registry.with_cluster(&server.cluster().on(&date));
    let is_last = |runs: &Runs| runs.made >= budget.seeds || (budget.stop)();
    let story = &server.story;
    let is_known = |signature: &Signature| story.failures.is_empty() || story.explains(&signature.anomaly).is_some();
    let runs = run(&of(server), is_known, |runs| runs.broken > 0 || runs.cpu >= third || is_last(runs))?;
    let options = Options { jobs: 1, budget: third, stop: budget.stop, progress: &|_, _| () };
    let smallest = runs.first.clone().and_then(|(trial, signature)| shrink(trial, &signature, &options).ok());
    let is_enough = |others: &Runs| (others.made >= runs.made && others.cpu >= third) || is_last(others);
    let stronger = story.failures.first().and_then(|failure| server.variant(failure.variant?));
    let holds = stronger.map(|other| run(&of(other), |_| true, is_enough).map(|runs| (other, runs))).transpose()?;
    let costs = if (budget.stop)() { Default::default() } else { costs::cells(server.name, &of(server)) };
    Ok(ServerResult { server: *server, version: version(server), date, runs, smallest, holds, costs })
}

/// Runs seed after seed until `is_over`. A run is broken by what `counts`.
fn run(
    registry: &Registry,
    counts: impl Fn(&Signature) -> bool,
    is_over: impl Fn(&Runs) -> bool,
) -> Result<Runs, NotRun> {
    let (mut runs, began) = (Runs::default(), Cpu::now());
    while !is_over(&runs) {
        let trial = Trial::of(draw(runs.made, registry)?);
        runs.cpu = began.elapsed();
        let trial = match trial {
            Ok(trial) => trial,
            Err(reason) => return Ok(Runs { not_run: Some(reason.to_string()), ..runs }),
        };
        runs.made += 1;
        let broken = trial.signatures().into_iter().find(&counts);
        runs.judged += u64::from(broken.is_some() || trial.results.overall == Overall::Valid);
        if let Some(signature) = broken {
            runs.broken += 1;
            runs.first.get_or_insert((trial, signature));
        }
    }
    Ok(runs)
}

/// The case that `netsplit run` has for a seed.
fn draw(seed: u64, registry: &Registry) -> Result<Case, BadConfig> {
    let usual = Config::first_of(registry).expect("a built-in server has a workload");
    let (workload, nemesis) = choose(registry, registry.system(&usual.system)?, seed, (None, None));
    Case::draw(seed, &Config { workload, nemesis, ..usual }.with_load_of(seed, registry), registry)
}

/// The first number with dots that the program prints about itself.
fn version(server: &ReadyMade) -> String {
    let [program, arguments @ ..] = server.server.version else { return String::new() };
    let said = installed(program).and_then(|program| Command::new(program).args(arguments).output().ok());
    let said = said.map(|said| [said.stdout, said.stderr].concat()).unwrap_or_default();
    number_in(&String::from_utf8_lossy(&said)).to_owned()
}

fn number_in(said: &str) -> &str {
    let words = said.split(|c: char| !(c.is_ascii_alphanumeric() || c == '.'));
    let numbers = words.map(|word| word.trim_start_matches(|c: char| !c.is_ascii_digit()).trim_end_matches('.'));
    numbers.into_iter().find(|word| word.contains('.')).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_is_found_in_what_a_program_says() {
        for (said, expected) in [
            ("nats-server: v2.9.10", "2.9.10"),
            ("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0", "7.0.15"),
            ("postgres (PostgreSQL) 15.13 (Debian 15.13-0+deb12u1)", "15.13"),
            ("Apache ZooKeeper, version 3.8.0 2022-02-25 08:49 UTC", "3.8.0"),
            ("no number", ""),
        ] {
            assert_eq!(number_in(said), expected);
        }
    }

    #[test]
    fn every_server_has_long_faults_and_varied_loads_within_what_it_tolerates() {
        for server in servers() {
            let cluster = server.cluster();
            assert!(cluster.timeouts.is_some(), "`netsplit run` would generate different faults for {}", server.name);
            let registry = Registry::builtin().with_cluster(&cluster);
            let cases: Vec<Case> = (0..15).map(|seed| draw(seed, &registry).expect(server.name)).collect();
            assert!(cases.iter().all(|case| !case.is_beyond()), "{}", server.name);
            assert!(cases.iter().flat_map(|case| &case.schedule).any(|step| step.lasts_ms > 10_000));
            let of_leader = cases.iter().filter(|case| case.nemesis == "leader" && case.nodes.len() > 1);
            let mut steps = of_leader.flat_map(|case| &case.schedule);
            assert!(steps.all(|step| step.fault.targets() == [netsplit_nemesis::Target::Leader]), "{}", server.name);
            assert!(cases.iter().any(|case| case.scripts.len() != cases[0].scripts.len()));
        }
    }
}
