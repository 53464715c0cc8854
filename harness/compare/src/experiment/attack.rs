//! Lists the runs that try to refute a safety property of a study's winner. They follow the default search of
//! `netsplit run`.

use netsplit_nemesis::skew::SKEW;
use netsplit_nemesis::swarm::SWARM;
use netsplit_runtime::system::Level;
use netsplit_workloads::claim::CLAIM;
use netsplit_workloads::set::SET;

use super::Experiment;
use crate::inputs::ComparedSystem;
use crate::plan::default_mix::{choose_workload_and_nemeses, workload_for_model};
use crate::plans::{Run, Scenario};
use crate::table::Scorecard;
use crate::table::scorecard::Property;

/// The seeds for each property.
const SEEDS: u64 = 50;

/// The seeds for a real program, whose runs are slow.
const REAL_PROGRAM_SEEDS: u64 = 8;

/// The seeds for a guarantee of an example system, which netsplit's own campaigns test.
const TESTED_SEEDS: u64 = 4;

/// The seeds in which clients read their own writes, each 80 times.
const OWN_WRITES_SEEDS: u64 = 12;

impl Experiment {
    /// Returns the runs against a property.
    pub(crate) fn attack(&self, card: &Scorecard, property: Property) -> Vec<Run> {
        let compared_system @ ComparedSystem { system, registry, .. } = &self.compared_system;
        let main_workload = self.sample.workload.name;
        let seeds = if compared_system.is_real() {
            REAL_PROGRAM_SEEDS
        } else if compared_system.is_example() && card.guarantees(property) {
            TESTED_SEEDS
        } else {
            SEEDS
        };

        // A stale read in another region does not refute this property, so the attack needs the study's clients.
        if property == Property::OwnWrites {
            let runs_of = |seed| {
                self.own_writes(true).map(move |probe| Run::new(Scenario::Probe(probe), main_workload, seed, seed))
            };
            return (0..seeds.min(OWN_WRITES_SEEDS)).flat_map(runs_of).collect();
        }

        // The decision already states that such a design needs its clocks.
        let needs_clocks = card.durability.needs_clocks() || compared_system.needs_synchronized_clocks();
        let skews_clocks = |name: &str| {
            name == SWARM.name || registry.nemesis(name).is_ok_and(|nemesis| nemesis.families.contains(&SKEW.name))
        };

        let to_run = |seed: u64| {
            let workload = match property {
                // An attack only tries to refute, and every workload can refute linearizability.
                Property::Consistency(Level::Linearizable) => None,
                Property::Consistency(level) => workload_for_model(registry, system, seed, level.into()),
                Property::Durability if seed % 2 == 1 && compared_system.supports(SET.name) => Some(SET.name),
                Property::UniqueAliases => Some(CLAIM.name).filter(|name| compared_system.supports(name)),
                _ => Some(main_workload),
            };
            let (workload, nemeses) = choose_workload_and_nemeses(registry, system, seed, (workload, None));

            let nemeses: Vec<&str> = nemeses.split(',').filter(|name| !(needs_clocks && skews_clocks(name))).collect();
            let scenario = Scenario::Search { nemesis: nemeses.join("+"), is_attack: true };
            (!nemeses.is_empty()).then(|| Run::new(scenario, &workload, seed, seed))
        };
        (0..seeds).filter_map(to_run).collect()
    }
}
