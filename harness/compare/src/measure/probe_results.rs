//! Applies the metrics of a study to one run: those of the probes, of the regions and of the cost.

use std::time::Duration;

use netsplit_checker::Operation;

use super::estimate::Estimate;
use super::metrics::convergence;
use super::metrics::cost::{self, Cost};
use super::metrics::freshness::Freshness;
use super::metrics::latency::{self, Latencies, RequestKind};
use super::metrics::staleness::{self, AgedRead};
use super::observation::CompletedRun;
use super::requests;
use super::scenario::Scenario;
use super::statistics::Ratio;
use crate::pipeline::Trial;

/// The measurements of one run that a study adds. A metric that the scenario does not measure is empty.
#[derive(Clone, Default)]
pub(crate) struct ProbeResults {
    pub(crate) aged_reads: Vec<AgedRead>,
    pub(crate) missed_own_writes: Ratio,
    pub(crate) convergence: Option<Estimate>,
    pub(crate) cost: Cost,
    /// The latencies of each region's clients.
    pub(crate) latencies: Vec<Latencies>,
    /// Whether an update was lost while a clock was ahead.
    pub(crate) is_lost_to_skew: bool,
}

impl ProbeResults {
    pub(super) fn new(completed_run: &CompletedRun<'_>, operations: &[Operation<'_>]) -> ProbeResults {
        let CompletedRun { run, trial: Trial { case, recording, .. }, placement, settings, clients } = *completed_run;
        let region_count = settings.regions.as_ref().map_or(0, |regions| regions.list.len());
        let is_plain = |request: &&Operation<'_>| {
            matches!(requests::kind_of(case, request), RequestKind::Read | RequestKind::Write)
        };
        let requests_of = |region| -> Vec<Operation<'_>> {
            let requests = operations.iter().filter(|request| clients.of(request.process()) == Some(region));
            requests.filter(is_plain).copied().collect()
        };
        let by_region = || (0..region_count).map(requests_of);
        let fault = completed_run.fault_period();
        let mut results = ProbeResults::default();
        match &run.scenario {
            Scenario::NoFaults => {
                results.cost = cost::measure(case, &recording.record, placement);
                results.latencies = by_region().map(|requests| latency::measure(case, &requests)).collect();
            }
            Scenario::Staleness => {
                results.aged_reads = staleness::aged_reads(operations, Duration::from_millis(case.length_ms));
            }
            Scenario::OwnWrites { .. } => results.missed_own_writes = staleness::missed_own_writes(operations),
            Scenario::Convergence { .. } => {
                results.convergence = convergence::measure(operations, fault.end, placement.nodes.len());
            }
            Scenario::SkewedOverwrites => {
                results.is_lost_to_skew = Freshness::new(completed_run.trial, operations).lost_writes.hits > 0;
            }
            _ => {}
        }
        results
    }
}
