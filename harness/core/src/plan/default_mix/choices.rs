//! Makes every choice of a seed that a command has left open.

use std::collections::BTreeSet;

use netsplit_nemesis::application::COMMAND;
use netsplit_nemesis::chain::CHAIN;
use netsplit_nemesis::depose::DEPOSE;
use netsplit_nemesis::disk_speeds::DISK_SPEEDS;
use netsplit_nemesis::hooks::THRESHOLDS;
use netsplit_nemesis::idle_periods::IDLE_PERIODS;
use netsplit_nemesis::message_faults::LATE_MESSAGES;
use netsplit_nemesis::power::POWER_LOSS;
use netsplit_nemesis::skew::SKEW;
use netsplit_nemesis::swarm::SWARM;
use netsplit_nemesis::{NONE, Nemesis};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;
use rand::RngExt;
use rand::seq::IndexedRandom;

use super::nemeses::{FaultScope, has_family};
use super::operations::choose_operation;
use super::size::{example_duration, example_nodes};
use super::workloads::WorkloadTurn;
use crate::plan::{Config, Setting};
use crate::registry::Registry;

/// The equally likely numbers of clients. Few clients leave long silences, and many clients race for the same keys.
const CLIENT_COUNTS: [usize; 4] = [5, 10, 10, 20];

/// The equally likely numbers of operations per second.
const RATES: [u32; 4] = [40, 70, 70, 140];

impl Config {
    /// Returns the config with the choices of `seed` for the settings that are left to it.
    #[must_use]
    pub fn for_seed(&self, seed: u64, registry: &Registry) -> Config {
        if self.left_to_seed.is_empty() {
            return self.clone();
        }
        // The generation of the plan reports an unknown system.
        self.variant(registry).map_or_else(|_| self.clone(), |variant| choose(registry, variant.system, seed, self))
    }
}

fn choose(registry: &Registry, system: &System, seed: u64, config: &Config) -> Config {
    let chooses_faults = config.is_left_to_seed(Setting::Nemesis);
    let rng = &mut labeled_rng(seed, "default faults");

    // Consecutive seeds rotate through the workloads that can test the model.
    let turn = WorkloadTurn::new(registry, system, seed, config);

    // They rotate through the main faults in a cycle of another length, so that every pair occurs.
    let scope = FaultScope::new(registry, system, seed > 0 && rng.random_ratio(6, 10));
    let mut faults: Vec<&Nemesis> = scope.main_faults(seed, turn.cycle_length).iter().collect();

    // Seed 0 is the run that a new user reads, and a run without faults must answer every request.
    let has_default_faults = chooses_faults && registry.node_kind().settings().varies_default_mix;
    let varies_world = seed > 0 && faults[0].name != NONE.name;

    // Background faults. The first three barely slow a system down, so they hide no bug.
    if varies_world && faults[0].name != SWARM.name {
        faults.extend(rng.random_ratio(6, 10).then_some(&LATE_MESSAGES));
        faults.extend(rng.random_ratio(6, 10).then_some(&SKEW));
        faults.extend(rng.random_ratio(3, 10).then_some(&IDLE_PERIODS));

        // Slow disks expose nodes that do not wait for a sync. They depose a leader, which hides its other bugs.
        let has_power_loss = has_family(faults.iter().copied(), POWER_LOSS.name);
        let slow_disk_tenths = if system.leads && !has_power_loss { 2 } else { 7 };
        faults.extend(rng.random_ratio(slow_disk_tenths, 10).then_some(&DISK_SPEEDS));

        // A workload has few runs in a range of seeds, and many bugs need both one workload and a restart.
        let is_dense = has_power_loss || faults[0].name == DEPOSE.name;
        faults.extend((!is_dense && rng.random()).then_some(&CHAIN));
    }
    let mut nemesis = scope.join_allowed(&faults);

    // An operation joins the other faults instead of replacing them, so it takes no seed away from them.
    let can_operate = has_default_faults && varies_world && !config.core;
    if let Some(operation) = choose_operation(registry, system, seed, &nemesis).filter(|_| can_operate) {
        nemesis = format!("{nemesis},{}", operation.name);
    }

    // The system's own code declares its thresholds and its actions.
    let hooks = registry.hooks(system);
    if varies_world && !hooks.thresholds.is_empty() {
        nemesis = format!("{nemesis},{}", THRESHOLDS.name);
    }
    if varies_world && !hooks.actions.is_empty() && rng.random_ratio(3, 10) {
        nemesis = format!("{nemesis},{}", COMMAND.name);
    }

    let nemesis = registry.deployment().default_nemeses(system, seed, turn.visit_index, nemesis);
    let nemesis = if chooses_faults { nemesis } else { config.nemesis.clone() };

    // The load varies for every Rust system, but the size varies only for the examples.
    let mut load = registry.deployment().default_load(registry, system, seed, &nemesis);
    if has_default_faults && varies_world {
        load.clients = *CLIENT_COUNTS.choose(rng).expect("the list is not empty");
        load.rate = *RATES.choose(rng).expect("the list is not empty");
    }
    if has_default_faults {
        load.duration = example_duration(registry, system.name, seed).unwrap_or(load.duration);
    }

    let mut chosen = Config { workload: turn.name, nemesis, left_to_seed: BTreeSet::new(), ..config.clone() };
    for setting in &config.left_to_seed {
        match setting {
            Setting::Workload | Setting::Nemesis => {}
            Setting::Nodes => chosen.nodes = example_nodes(registry, system.name, seed).unwrap_or(config.nodes),
            Setting::Duration => chosen.time_limit = load.duration,
            Setting::Clients => chosen.clients = load.clients,
            Setting::Rate => chosen.rate = load.rate,
        }
    }
    chosen
}
