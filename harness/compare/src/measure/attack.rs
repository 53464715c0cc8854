//! Lists the runs that try to refute a safety property of a study's winner. They follow the default search of
//! `netsplit run`.

use netsplit_nemesis::skew::SKEW;
use netsplit_nemesis::swarm::SWARM;
use netsplit_runtime::system::Level;

use super::profile::Profile;
use super::scenario::{Run, Scenario, write_only_workload};
use super::scorecard::Scorecard;
use super::settings::ComparedSystem;
use crate::plan::case::Case;
use crate::plan::default_mix::{choose_workload_and_nemeses, default_duration, default_load, workload_for_model};
use crate::plan::{BadConfig, Config};

/// The workload in which clients race for aliases.
pub(super) const ALIAS_WORKLOAD: &str = "claim";

/// The seeds for each property.
const SEEDS: u64 = 50;

/// The seeds for a real program, whose runs are slow.
const REAL_PROGRAM_SEEDS: u64 = 8;

/// The seeds for a guarantee of an example system, which netsplit's own campaigns test.
const TESTED_SEEDS: u64 = 4;

/// A property that a single run can refute.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Property {
    Consistency(Level),
    Durability,
    FreshReads,
    UniqueAliases,
}

/// Returns the runs against a property.
pub(crate) fn runs(profile: &Profile, card: &Scorecard, property: Property) -> Vec<Run> {
    let compared_system @ ComparedSystem { system, registry, .. } = &profile.compared_system;
    let seeds = if compared_system.is_real() {
        REAL_PROGRAM_SEEDS
    } else if compared_system.is_example() && card.guarantees(property) {
        TESTED_SEEDS
    } else {
        SEEDS
    };

    // The decision already states that such a design needs its clocks.
    let needs_clocks = card.durability.needs_clocks || compared_system.needs_synchronized_clocks();
    let skews_clocks = |name: &str| {
        name == SWARM.name || registry.nemesis(name).is_ok_and(|nemesis| nemesis.families.contains(&SKEW.name))
    };

    let to_run = |seed: u64| {
        let workload = match property {
            // An attack only tries to refute, and every workload can refute linearizability.
            Property::Consistency(Level::Linearizable) => None,
            Property::Consistency(level) => workload_for_model(registry, system, seed, level.into()),
            Property::Durability if seed % 2 == 1 => Some(write_only_workload(compared_system)),
            Property::Durability | Property::FreshReads => Some(profile.workload),
            Property::UniqueAliases => Some(ALIAS_WORKLOAD).filter(|name| compared_system.supports(name)),
        };
        let (workload, nemeses) = choose_workload_and_nemeses(registry, system, seed, (workload, None));

        let nemeses: Vec<&str> = nemeses.split(',').filter(|name| !(needs_clocks && skews_clocks(name))).collect();
        let run = Run::new(Scenario::Attack { nemesis: nemeses.join("+") }, &workload, seed, seed);
        (!nemeses.is_empty()).then_some(Run { has_first_seed: false, ..run })
    };
    (0..seeds).filter_map(to_run).collect()
}

/// Generates a run with the workload, the faults and the cluster size of `config`, and otherwise as `netsplit run` does.
pub(super) fn plan(compared_system: &ComparedSystem, seed: u64, config: Config) -> Result<Case, BadConfig> {
    let ComparedSystem { system, registry, .. } = compared_system;
    let nemeses = config.nemesis.replace('+', ",");
    let (clients, rate) = default_load(registry, system, seed, &nemeses);
    let time_limit = default_duration(registry, system, seed, &nemeses);

    Case::generate(seed, &Config { clients, rate, time_limit, latency: Config::default().latency, ..config }, registry)
}
