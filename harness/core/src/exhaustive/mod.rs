//! Tries every *placement* of one fault, instead of sampling the faults as a seed does.
//!
//! A fault has a place and a moment. [`placements`] lists the places. One run covers every moment: requests start at
//! every node and in every tick before the fault, so the fault meets a request in each stage of its life.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`placements`] | Lists the faults. |
//! | [`operations`] | Lists the operations, and pairs each with a second fault. |
//! | `pace` | Measures how long a request and a failover of the design take. |
//! | `writes` | Lists the kinds of writes, and the workloads that send them. |
//! | `stories` | Plans the requests around the fault. |
//!
//! Each run is an ordinary plan. All have the same seed, so the runs of one load are identical until their faults begin.

pub mod operations;
mod pace;
pub mod placements;
mod stories;
#[cfg(test)]
mod tests;
mod writes;

use std::time::Duration;

use netsplit_nemesis::{Fault, NONE, Step};
use netsplit_runtime::system::Offer;
use netsplit_workloads::Workload;
use netsplit_workloads::quiet::covers_whole_api;

use crate::judge::Overall;
use crate::pause::served_at;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::faults::number_steps;
use crate::plan::{BadConfig, Config, MANUAL_NEMESIS, Plan};
use crate::simulate::SimulationError;
use operations::{Pair, Pairs};
use pace::Pace;
use placements::Placements;
use writes::Rivals;
pub use writes::Write;

/// The requests per second of the runs that send a workload's own requests.
const RATE: u32 = 20;

/// The length of those runs, in request timeouts. Two thirds of it must outlast a failover.
const TIMEOUTS_PER_RUN: u32 = 15;

/// The reason why a search could not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SearchError {
    /// A setting is invalid.
    #[error(transparent)]
    Plan(#[from] BadConfig),
    /// The design could not be measured.
    #[error(transparent)]
    Simulation(#[from] SimulationError),
}

/// The requests of one run.
pub struct Load {
    /// A run of the workload without faults.
    base: Case,
    /// The writes that meet the fault. If there are none, the workload sends its own requests.
    pub writes: Vec<Write>,
    rivals: Rivals,
}

/// One run of a search.
#[derive(Clone, Copy)]
pub struct Attempt<'s> {
    /// The placement, or `None` in the runs that show what happens without it.
    pub fault: Option<&'s Fault>,
    /// The fault that meets the placement, if that is an operation.
    pub second_fault: Option<&'s Fault>,
    /// The requests.
    pub load: &'s Load,
    /// The index of the node that gets the writes, unless all do.
    only_node: Option<usize>,
}

/// The runs that try every placement on one design.
pub struct Search {
    /// The faults to try.
    pub placements: Placements,
    /// The operations to try together with a second fault. They get only the first load.
    pub pairs: Pairs,
    /// The loads that each placement gets.
    pub loads: Vec<Load>,
    /// The load that sends every request of the service. It runs only without a fault.
    whole_api: Option<Load>,
    pace: Pace,
}

impl Search {
    /// Measures the design of `config`, and lists the placements of the fault `families`.
    ///
    /// The loads come from `workloads`, which the design must support. `generate` plans a run of a modified `config`.
    pub fn new(
        config: &Config,
        workloads: &[&'static Workload],
        families: &[&str],
        generate: &dyn Fn(&Config) -> Result<Case, BadConfig>,
    ) -> Result<Search, SearchError> {
        let first_workload = workloads.first().map_or(&*config.workload, |workload| workload.name);
        let mut config = Config { workload: first_workload.into(), nemesis: NONE.name.into(), ..config.clone() };
        let sample = generate(&config)?;

        // A real program has timeouts of its own, for which the default length leaves room.
        let min_length =
            if sample.settings().has_expensive_runs { Config::default().time_limit } else { Duration::ZERO };
        let length = TIMEOUTS_PER_RUN * sample.request_timeout().max(sample.variant().election_time);
        config.time_limit = length.max(min_length);
        config.rate = config.rate.min(RATE);

        let to_load = |name: &str, writes, rivals| {
            generate(&Config { workload: name.into(), ..config.clone() }).map(|base| Load { base, writes, rivals })
        };
        let mut loads = Vec::new();
        for (workload, writes, rivals) in writes::group(&sample, workloads) {
            loads.push(to_load(workload, writes, rivals)?);
        }
        let whole_api = workloads.iter().find(|workload| covers_whole_api(workload.name) && !loads.is_empty());
        let whole_api = whole_api.map(|workload| to_load(workload.name, Vec::new(), &[])).transpose()?;
        if loads.is_empty() {
            loads.push(to_load(first_workload, Vec::new(), &[])?);
        }

        let pace = Pace::measure(&loads[0].base)?;
        let placements = Placements::new(&sample, families);
        let length_ms = |fault: &Fault| {
            let attempt = Attempt { fault: Some(fault), second_fault: None, load: &loads[0], only_node: None };
            plan_first_fault(attempt, &pace).schedule[0].lasts_ms
        };
        let pairs = Pairs::new(&sample, &placements.faults, length_ms);
        Ok(Search { placements, pairs, loads, whole_api, pace })
    }

    /// Returns all runs, starting with those without a fault.
    pub fn attempts(&self) -> Vec<Attempt<'_>> {
        let without_fault = self.loads.iter().chain(&self.whole_api);
        let mut attempts: Vec<_> =
            without_fault.map(|load| Attempt { fault: None, second_fault: None, load, only_node: None }).collect();

        for fault in &self.placements.faults {
            for load @ Load { base, writes, .. } in &self.loads {
                let attempt = |only_node| Attempt { fault: Some(fault), second_fault: None, load, only_node };
                // The sync for one node's write can also save the unsynced write of another.
                if fault.family() == "power-loss" && !writes.is_empty() && !base.settings().has_expensive_runs {
                    attempts.extend((0..base.client_facing_nodes().len()).map(Some).map(attempt));
                } else {
                    attempts.push(attempt(None));
                }
            }
        }

        for Pair { operation, second } in &self.pairs.tried {
            attempts.push(Attempt {
                fault: Some(operation),
                second_fault: Some(second),
                load: &self.loads[0],
                only_node: None,
            });
        }
        attempts
    }

    /// Returns the plan of one run.
    pub fn plan(&self, attempt @ Attempt { second_fault, load, .. }: Attempt<'_>) -> Result<Case, BadConfig> {
        let mut plan = plan_first_fault(attempt, &self.pace);
        if let Some(second) = second_fault {
            plan.schedule.push(operations::second_step(&plan.schedule[0], second, &self.pace, plan.deadline_ms));
            plan.schedule = number_steps(plan.schedule);
        }
        load.base.with_plan(plan)
    }

    /// Returns the time before the fault in which writes start, and the time between two of them at one node.
    pub fn lead_in(&self) -> (Duration, Duration) {
        (Duration::from_millis(self.pace.request_ms), Duration::from_millis(self.pace.step_ms))
    }

    /// Returns the features that a workload of the design uses, but that no placement gets.
    pub fn untried_features(&self) -> Vec<Offer> {
        let Case { registry, system, .. } = &self.loads[0].base;
        let is_tried = |offer: &Offer| {
            let tries = |Load { base, writes, .. }: &Load| {
                base.workload.needs.contains(offer) || writes.iter().any(|write| write.offer() == *offer)
            };
            self.loads.iter().any(tries)
        };
        let is_used = |offer: &Offer| registry.workloads().iter().any(|workload| workload.needs.contains(offer));

        let mut features = Vec::new();
        for offer in system.offers {
            if is_used(offer) && !is_tried(offer) && !features.contains(offer) {
                features.push(*offer);
            }
        }
        features
    }
}

/// Returns the verdict of one run of a search.
///
/// A placement may stop the service, or disturb nothing. Either is a result, because the runs without a fault show that
/// the same requests can reveal a violation.
pub fn verdict(Trial { case, results, .. }: &Trial) -> Overall {
    let is_result = results.overall == Overall::Vacuous && results.was_checked() && !case.schedule.is_empty();
    if is_result { Overall::Valid } else { results.overall }
}

/// Returns whether the requests during a run's fault all failed, apart from those in the first request timeout.
pub fn stops_service(Trial { case, recording, .. }: &Trial) -> bool {
    let Some(step) = case.schedule.first() else { return false };
    let period = Duration::from_millis(step.at_ms + case.deadline_ms)..Duration::from_millis(step.ends_ms());

    let mut requests = recording.history.operations().unwrap_or_default();
    requests.retain(|request| period.contains(&request.invocation().time));
    !requests.is_empty() && requests.iter().filter_map(served_at).all(|time| time >= period.end)
}

/// Returns the plan of `attempt`, without its second fault.
fn plan_first_fault(attempt @ Attempt { fault, load, .. }: Attempt<'_>, pace: &Pace) -> Plan {
    if load.writes.is_empty() { pace::with_fault_in_middle(&load.base, fault) } else { stories::plan(attempt, pace) }
}

/// Gives `plan` one fault, or none.
fn with_fault(plan: Plan, fault: Option<&Fault>, at_ms: u64, lasts_ms: u64) -> Plan {
    let step = fault.map(|fault| Step { id: 0, at_ms, lasts_ms, mid_sync: false, fault: fault.clone() });
    Plan { schedule: Vec::from_iter(step), nemesis: MANUAL_NEMESIS.into(), ..plan }
}
