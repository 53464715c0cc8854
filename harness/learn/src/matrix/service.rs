//! Measures the availability, the latency and the traffic of a row of the matrix.
//!
//! The runs that give a row its verdicts differ from design to design, because each design supports other operations.
//! The link shorteners therefore get additional runs: the ones that `netsplit compare` performs under random faults.

use std::time::Duration;

use netsplit_campaign::SweepError;
use netsplit_campaign::cell::RunSize;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_workloads::retarget::RETARGET;

use super::Scope;
use super::aggregate::Aggregate;
use crate::measure::metrics::availability::{self, Availability};
use crate::measure::metrics::latency;
use crate::measure::scenario::Run;
use crate::measure::statistics::Ratio;
use crate::measure::{ComparedSystem, Settings, requests};
use crate::plan::case::Case;
use crate::recording::Recording;
use crate::simulate;

/// The availability, latency and traffic of the main phase, without its first fifth.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceStats {
    /// The successful requests, out of all requests.
    pub answered: Ratio,
    /// The success ratio of requests sent during a partition to a node that could reach a majority.
    pub majority: Ratio,
    /// The success ratio of requests sent during a partition to a node that could not reach a majority.
    pub minority: Ratio,
    /// The latencies of the successful requests, except for those that count a click or claim an alias.
    pub latencies: Vec<Duration>,
    /// The number of messages that were sent.
    pub messages: u64,
}

impl ServiceStats {
    pub(super) fn from_run(case: &Case, recording: &Recording) -> ServiceStats {
        let operations = recording.history.operations().unwrap_or_default();
        let latencies = latency::measure(case, &operations);
        let Availability { majority, minority } = availability::by_side(case, recording, &operations);
        let period = latency::after_warm_up(case);
        let sent_messages = recording.record.messages.iter().filter(|message| message.what == MessageEvent::Send);
        let messages = sent_messages.filter(|message| period.contains(&Duration::from_nanos(message.time_ns))).count();
        ServiceStats {
            answered: latencies.served,
            majority,
            minority,
            latencies: latencies.of_kind(None),
            messages: messages as u64,
        }
    }

    /// Adds the figures of another run, and sorts the latencies.
    pub(super) fn merge(&mut self, other: ServiceStats) {
        self.answered.add(other.answered);
        self.majority.add(other.majority);
        self.minority.add(other.minority);
        self.messages += other.messages;
        self.latencies.extend(other.latencies);
        self.latencies.sort_unstable();
    }
}

/// Replaces the figures of each link shortener by those of runs with the same requests, link latencies and faults.
pub(super) fn measure_shorteners(
    scope: &Scope,
    aggregates: &mut [Aggregate],
    jobs: &Jobs<'_>,
) -> Result<(), JobsError<SweepError>> {
    let RunSize { nodes, length_ms, latency, .. } = scope.size;
    let duration = Duration::from_millis(length_ms);
    let settings = Settings { seeds: scope.seeds, duration, nodes: Some(nodes), latency, ..Settings::default() };
    let systems = scope.systems.iter().map(|system| scope.compared_system(system));
    let shorteners: Vec<ComparedSystem> = systems.filter(requests::is_shortener).collect();
    let mut runs = Vec::new();
    for (row, aggregate) in aggregates.iter_mut().enumerate() {
        let Some(system) = shorteners.iter().find(|system| system.label == aggregate.system) else { continue };
        aggregate.service = ServiceStats::default();
        let new_run = |seed| (row, system, Run::under_first_nemesis(&aggregate.nemesis, RETARGET.name, seed));
        runs.extend((0..scope.seeds).map(new_run));
    }
    let results = jobs.try_map(&runs, |(_, system, run)| -> Result<_, SweepError> {
        let case = run.plan(system, &settings)?;
        Ok(ServiceStats::from_run(&case, &simulate::run(&case)?))
    })?;
    for ((row, ..), service) in runs.iter().zip(results) {
        aggregates[*row].service.merge(service);
    }
    Ok(())
}
