//! Makes every choice of a seed that a command has left open.

use std::time::Duration;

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
use super::size::{example_duration, example_nodes};
use super::workloads::WorkloadTurn;
use super::{default_duration, default_load};
use crate::plan::Config;
use crate::registry::Registry;

/// The settings that a command gives. The seed chooses the others.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Given {
    /// See [`Config::workload`].
    pub workload: Option<String>,
    /// See [`Config::nemesis`].
    pub nemesis: Option<String>,
    /// See [`Config::nodes`].
    pub nodes: Option<usize>,
    /// See [`Config::time_limit`].
    pub time_limit: Option<Duration>,
    /// See [`Config::clients`].
    pub clients: Option<usize>,
    /// See [`Config::rate`].
    pub rate: Option<u32>,
}

impl From<&Config> for Given {
    fn from(config: &Config) -> Given {
        Given {
            workload: Some(config.workload.clone()),
            nemesis: Some(config.nemesis.clone()),
            nodes: Some(config.nodes),
            time_limit: Some(config.time_limit),
            clients: Some(config.clients),
            rate: Some(config.rate),
        }
    }
}

/// The equally likely numbers of clients. Few clients leave long silences, and many clients race for the same keys.
const CLIENT_COUNTS: [usize; 4] = [5, 10, 10, 20];

/// The equally likely numbers of operations per second.
const RATES: [u32; 4] = [40, 70, 70, 140];

/// Returns `base` with the `given` settings, and with the choices of `seed` for the others.
pub fn choose_config(registry: &Registry, system: &System, seed: u64, given: &Given, base: &Config) -> Config {
    let rng = &mut labeled_rng(seed, "default faults");

    // Consecutive seeds rotate through the workloads that can test the model.
    let turn = WorkloadTurn::new(registry, system, seed, given, base.model);

    // They rotate through the main faults in a cycle of another length, so that every pair occurs.
    let scope = FaultScope::new(registry, system, seed > 0 && rng.random_ratio(6, 10));
    let mut faults: Vec<&Nemesis> = scope.main_faults(seed, turn.cycle_length).iter().collect();

    // Seed 0 is the run that a new user reads, and a run without faults must answer every request.
    let has_default_faults = given.nemesis.is_none() && registry.node_kind().settings().varies_default_mix;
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

    // The system's own code declares its thresholds and its actions.
    let hooks = registry.hooks(system);
    if varies_world && !hooks.thresholds.is_empty() {
        nemesis = format!("{nemesis},{}", THRESHOLDS.name);
    }
    if varies_world && !hooks.actions.is_empty() && rng.random_ratio(3, 10) {
        nemesis = format!("{nemesis},{}", COMMAND.name);
    }

    let nemesis = registry.deployment().default_nemeses(system, seed, turn.visit_index, nemesis);
    let nemesis = given.nemesis.clone().unwrap_or(nemesis);

    // The load varies for every Rust system, but the size varies only for the examples.
    let (mut clients, mut rate) = default_load(registry, system, seed, &nemesis);
    if has_default_faults && varies_world {
        clients = *CLIENT_COUNTS.choose(rng).expect("the list is not empty");
        rate = *RATES.choose(rng).expect("the list is not empty");
    }
    let nodes = example_nodes(registry, system.name, seed).filter(|_| has_default_faults);
    let time_limit = example_duration(registry, system.name, seed).filter(|_| has_default_faults);

    Config {
        workload: turn.name,
        nodes: given.nodes.or(nodes).unwrap_or(base.nodes),
        time_limit: given
            .time_limit
            .or(time_limit)
            .unwrap_or_else(|| default_duration(registry, system, seed, &nemesis)),
        clients: given.clients.unwrap_or(clients),
        rate: given.rate.unwrap_or(rate),
        nemesis,
        ..base.clone()
    }
}
