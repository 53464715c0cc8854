//! The default faults for applications. Each seed runs one scenario, whose few related faults are aimed at one
//! service or one link.
//!
//! The bugs of an application lie between a program and its dependencies, and a dense mix of faults hides them. A later
//! crash restarts a stuck worker, and a later write repairs a stale cache entry. Consecutive seeds therefore walk
//! through a list of simple scenarios. When the list is exhausted, it repeats with different times and durations.
//!
//! | Module | Purpose |
//! |---|---|
//! | `services` | Finds the services and the links between them |
//! | `catalog` | Lists the scenarios and orders them |
//! | `timeline` | Chooses the faults and times of a scenario |

mod catalog;
mod services;
#[cfg(test)]
mod tests;
mod timeline;

use std::time::Duration;

use netsplit_core::plan::to_millis;
use netsplit_core::registry::Registry;
use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_nemesis::{Cluster, Fault, Phase, Schedule, Step, Target};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;

use super::call_faults::call_schedule;
use super::program_faults::{command_schedule, upgrade_schedule};
use crate::config_types::{ProgramCluster, ProgramConfig};
use catalog::{FaultScenario, count_call_rounds, list_scenarios};
use services::ServiceGraph;
use timeline::Timeline;

/// The range of timeouts that faults outlast. The lower bound covers common timeouts that were not observed.
const TIMEOUT_RANGE: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(20));

/// The minimum time for which the load continues after the last fault.
const RECOVERY_LOAD: Duration = Duration::from_secs(10);

/// The maximum number of requests per second in a scenario that lasts for minutes.
const LIGHT_RATE: u32 = 2;

/// The number of requests per second that the short windows of some faults need. At a lower rate, they last longer.
const DESIGN_RATE: u32 = 5;

/// The scenario of one seed.
pub(super) struct SeedScenario {
    seed: u64,
    scenario: FaultScenario,
    /// The number of seeds after which the list repeats.
    pub(super) scenario_count: u64,
    timeline: Timeline,
    /// The length of the main phase that suits the scenario, in milliseconds.
    preferred_length_ms: u64,
}

impl SeedScenario {
    /// Chooses the scenario for `seed` among the scenarios that `system` tolerates.
    pub(super) fn choose(seed: u64, config: &ProgramCluster, system: &System, nodes: &[String]) -> SeedScenario {
        SeedScenario::choose_for_workloads(seed, config, system, nodes, config.workloads().len())
    }

    /// Chooses the scenario for a config that has `workload_count` workloads.
    fn choose_for_workloads(
        seed: u64,
        config: &ProgramCluster,
        system: &System,
        nodes: &[String],
        workload_count: usize,
    ) -> SeedScenario {
        let longest_timeout = config.timeouts.iter().flatten().map(|timeout| timeout.0).max().unwrap_or_default();
        let timeout_ms = to_millis(longest_timeout.clamp(TIMEOUT_RANGE.0, TIMEOUT_RANGE.1));
        let generate =
            |scenario: &FaultScenario| Timeline::generate(scenario, timeout_ms, labeled_rng(seed, "scenario"));
        let mut scenarios = list_scenarios(&ServiceGraph::new(config, nodes));
        scenarios.retain(|scenario| {
            // A fixed seed keeps the list the same for all seeds.
            let steps = Timeline::generate(scenario, timeout_ms, labeled_rng(0, "scenario")).steps;
            let is_complete = || steps.iter().all(|step| is_tolerated(system, step.fault.family()));
            match scenario.key_families() {
                [] => is_tolerated(system, "none") && is_complete(),
                families => families.iter().any(|family| is_tolerated(system, family)),
            }
        });
        // Workloads also rotate with the seed. If the two periods are coprime, each workload meets each scenario.
        while scenarios.is_empty()
            || (2..=workload_count).any(|factor| divides_both(factor, &scenarios, workload_count))
        {
            scenarios.push(FaultScenario::NoFaults);
        }
        let scenario_count = scenarios.len() as u64;
        let scenario = scenarios.swap_remove(usize::try_from(seed % scenario_count).expect("the list is short"));
        let mut timeline = generate(&scenario);
        if let Some(rate) = config.rate.filter(|rate| scenario.needs_requests() && (1..DESIGN_RATE).contains(rate)) {
            timeline.stretch(DESIGN_RATE, rate);
        }
        let recovery_bound = config.application.recovery.as_ref().and_then(|settings| settings.within);
        let recovery_load = RECOVERY_LOAD.max(recovery_bound.unwrap_or_default().min(TIMEOUT_RANGE.1) * 3 / 2);
        let load_ms = timeline.end_ms + if timeline.ends_with_load { 0 } else { to_millis(recovery_load) };
        // Most requests should arrive while no fault is active.
        let longest_fault_ms = timeline.steps.iter().map(|step| step.lasts_ms).max().unwrap_or_default();
        let length_in_half_faults =
            if matches!(scenario, FaultScenario::Maintenance(_) | FaultScenario::BrokenReconnects(_)) { 3 } else { 5 };
        let preferred_length_ms = load_ms.max(longest_fault_ms * length_in_half_faults / 2).next_multiple_of(1000);
        SeedScenario { seed, scenario, scenario_count, timeline, preferred_length_ms }
    }

    /// Returns the length of the main phase that suits the scenario. A scenario that stops processes starts after
    /// `lead_in`.
    pub(super) fn preferred_length(&self, lead_in: Duration) -> Duration {
        let stops_processes = self.timeline.steps.iter().any(|step| step.fault.stops_processes());
        Duration::from_millis(self.preferred_length_ms) + if stops_processes { lead_in } else { Duration::ZERO }
    }

    /// Returns the number of clients and the rate that suit the scenario. `seed_load` is the seed's random load, and
    /// `full_load` is the load that the config describes.
    pub(super) fn preferred_load(&self, seed_load: (usize, u32), full_load: (usize, u32)) -> (usize, u32) {
        let is_light = 2 * seed_load.0 < full_load.0 || seed_load.1.saturating_mul(2) < full_load.1;
        match self.scenario {
            // These scenarios need enough waiting requests to exhaust a connection pool.
            FaultScenario::Pause(_) | FaultScenario::Resets(_) | FaultScenario::PowerLoss(_) if is_light => full_load,
            ref scenario if scenario.needs_requests() => full_load,
            FaultScenario::RepeatedPowerLoss(_) => (full_load.0, full_load.1.min(3 * LIGHT_RATE)),
            FaultScenario::Maintenance(_) => (seed_load.0, seed_load.1.min(LIGHT_RATE)),
            _ => seed_load,
        }
    }

    /// Returns the faults for a main phase of `length`. A longer phase delays the faults, and a shorter phase
    /// compresses them.
    pub(super) fn schedule(&self, length: Duration, cluster: &Cluster, registry: &Registry) -> Schedule {
        let Timeline { steps, end_ms, ends_with_load, .. } = &self.timeline;
        let (length_ms, natural_ms) =
            (to_millis(length), if *ends_with_load { *end_ms } else { self.preferred_length_ms });
        let fit = |ms: u64| match length_ms.checked_sub(natural_ms) {
            Some(extra_ms) => ms + extra_ms,
            None => ms * length_ms / natural_ms,
        };
        let fit_step = |step: &Step| {
            let at_ms = fit(step.at_ms);
            Step { at_ms, lasts_ms: (fit(step.ends_ms()) - at_ms).max(1), ..step.clone() }
        };
        let mut schedule: Schedule = match self.scenario {
            FaultScenario::Calls(failures, round) => call_schedule(
                failures,
                (self.seed / self.scenario_count).wrapping_mul(count_call_rounds(failures)).wrapping_add(round),
                length,
                registry,
                &cluster.nodes,
            ),
            FaultScenario::ThreadOrder => {
                let phase = Phase { length, calm_permille: 1000 };
                (INTERLEAVE.schedule)(&mut labeled_rng(self.seed, INTERLEAVE.name), cluster, phase)
            }
            FaultScenario::Commands | FaultScenario::Upgrade => {
                let generate =
                    if self.scenario == FaultScenario::Commands { command_schedule } else { upgrade_schedule };
                // The last third of the load shows whether the application has recovered.
                let phase = Phase { length: length * 2 / 3, calm_permille: 1000 };
                let rng = &mut labeled_rng(self.seed, "scenario");
                registry
                    .program_config()
                    .and_then(|config| generate(rng, phase, config, &cluster.nodes))
                    .unwrap_or_default()
            }
            _ => steps.iter().map(fit_step).collect(),
        };
        if let Some(config) = registry.program_config() {
            keep_bytecode_caches_whole(&mut schedule, config);
        }
        schedule.retain(|step| registry.systems().iter().all(|system| is_tolerated(system, step.fault.family())));
        schedule
    }
}

/// Removes the torn writes from power losses that may hit a Python program. Python does not sync its bytecode cache and
/// refuses to start from a truncated cache file, which the application cannot prevent.
fn keep_bytecode_caches_whole(schedule: &mut Schedule, config: &ProgramCluster) {
    let runs_python = config.application.topology.as_ref().is_some_and(|topology| topology.runs_python);
    let is_server = |host: &Target| config.find_service(&host.to_string()).is_some_and(|info| info.is_dependency);
    for step in schedule {
        if let Fault::PowerLoss { hosts, torn_permille } = &mut step.fault
            && runs_python
            && !hosts.iter().all(is_server)
        {
            *torn_permille = 0;
        }
    }
}

fn is_tolerated(system: &System, family: &str) -> bool {
    system.claim_under(&[family]).is_some()
}

fn divides_both(factor: usize, scenarios: &[FaultScenario], workload_count: usize) -> bool {
    scenarios.len().is_multiple_of(factor) && workload_count.is_multiple_of(factor)
}
