//! Measures lost writes by the period from which they are missing, which depends far less on the workload than their share.

use std::time::Duration;

use netsplit_checker::facts::{Facts, Schema};
use netsplit_checker::{Operation, Value};
use netsplit_runtime::node::REDIS_HOST;
use netsplit_workloads::Op;
use netsplit_workloads::retarget::WITHOUT_CACHE;

use super::freshness::Freshness;
use super::{CompletedRun, group_by_key, served_at};
use crate::statistics::{Estimate, to_ms};

/// Lost writes that are further apart belong to different incidents.
const INCIDENT_GAP: Duration = Duration::from_secs(2);

/// The acknowledged writes that a run lost, including those of the probes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Loss {
    pub(crate) count: u64,
    /// The lost claims of an alias, which `count` and `span` omit. A claim can lose a race in any situation.
    pub(crate) claims: u64,
    /// The length of the period from which writes are missing, in milliseconds. It is exactly infinite if the remaining
    /// hosts serve no reads. The writes may then still exist, so none is counted.
    pub(crate) span: Estimate,
}

impl Loss {
    pub(crate) fn is_unreadable(&self) -> bool {
        self.span.at_least.is_infinite()
    }
}

/// Returns whether a request got the response “not found” for a link that exists since the `setup`.
pub(super) fn missed_existing_link(request: &Operation<'_>, setup: &[Op]) -> bool {
    request.response() == Some(&Value::Nil) && setup.iter().any(|op| op.key_value() == *request.key())
}

impl CompletedRun<'_> {
    /// Finds the stale reads and the lost writes. After the loss of hosts, the probes at the end of the fault take the place
    /// of the final reads, unless they go through a cache. Only the writes from before the fault are at risk.
    pub(super) fn freshness(&self, facts: &Facts<'_>) -> Freshness {
        if !self.run.scenario.is_loss() {
            return Freshness::of_run(facts, &self.trial.results);
        }

        let load = self.load_period();
        let is_late = |request: &Operation<'_>| request.invocation().time >= load.end;
        let mut operations = facts.operations.clone();
        operations
            .retain(|request| !is_late(request) || self.is_probe(request) && self.is_served_during_fault(request));

        let has_cache = !self.trial.case.variant().cache_lifetime.is_zero();
        let is_final = |read: &&Operation<'_>| {
            if has_cache { read.argument().as_text() == Some(WITHOUT_CACHE) } else { is_late(read) }
        };
        let final_from = operations.iter().find(is_final).map(Operation::index);
        let facts = Facts::new(facts.history, operations, Schema::new(facts.schema.data_type, final_from));
        let at_risk = |write: &Operation<'_>| (self.main_phase().start..load.start).contains(&write.invocation().time);
        Freshness::from_facts(&facts, at_risk)
    }

    fn is_served_during_fault(&self, read: &Operation<'_>) -> bool {
        served_at(read).is_some_and(|time| time < self.fault_period().end)
            && !missed_existing_link(read, &self.trial.case.setup)
    }

    /// Returns whether the remaining hosts cannot serve some key. A cache may, but then the only durable copy is gone.
    fn is_unreadable(&self, operations: &[Operation<'_>]) -> bool {
        let mut reads = operations.to_vec();
        reads.retain(|read| {
            read.invocation().time >= self.load_period().end && self.is_probe(read) && read.f() == "read"
        });

        let has_lost_redis =
            self.trial.case.system.redis.is_some() && self.run.scenario.hosts().iter().any(|host| host == REDIS_HOST);
        let is_served = |reads: &Vec<Operation<'_>>| reads.iter().any(|read| self.is_served_during_fault(read));
        has_lost_redis && !reads.is_empty() || !group_by_key(&reads).iter().all(is_served)
    }
}

/// Returns `None` if the run could not have revealed a lost write.
pub(super) fn measure(
    completed_run: &CompletedRun<'_>,
    operations: &[Operation<'_>],
    freshness: &Freshness,
) -> Option<Loss> {
    let scenario = &completed_run.run.scenario;
    if scenario.is_loss() && completed_run.is_unreadable(operations) {
        return Some(Loss { count: 0, claims: 0, span: Estimate::exact(f64::INFINITY) });
    }
    if freshness.lost_writes.all == 0 {
        return None;
    }

    let lost_writes = operations.iter().filter(|write| write.f() != "read" && freshness.is_anomaly(write));
    let (claims, others): (Vec<_>, Vec<_>) = lost_writes.partition(|write| write.f() == "claim");
    let mut times: Vec<Duration> = others.into_iter().filter_map(served_at).collect();
    times.sort_unstable();

    let load = completed_run.load_period();
    let start = completed_run.main_phase().start;
    let span = match times.first() {
        Some(&oldest) if scenario.is_loss() => span(&[oldest.min(load.start), load.start], start, Duration::MAX),
        _ => {
            let open_from = if scenario.has_long_fault() { (load.start + 3 * load.end) / 4 } else { Duration::MAX };
            let incidents = times.chunk_by(|a, b| *a + INCIDENT_GAP >= *b).map(|times| span(times, start, open_from));
            let longest = incidents.fold(Estimate::exact(0.0), Estimate::max);

            // The loss can have lasted until just before the next write.
            let margin = if times.is_empty() { 0.0 } else { to_ms(completed_run.settings.request_interval()) };
            Estimate { high: longest.high + margin, ..longest }
        }
    };
    Some(Loss { count: times.len() as u64, claims: claims.len() as u64, span })
}

/// Returns the length of one incident. It is only a lower limit if it includes the first writes after `start`, because
/// earlier writes could have been lost too, or if it continues at `open_from` and so ends only because the fault does.
fn span(times: &[Duration], start: Duration, open_from: Duration) -> Estimate {
    let last = times[times.len() - 1];
    let length = last.saturating_sub(times[0]);
    let length_ms = to_ms(length).max(1.0);

    let is_open = last >= open_from || length * 10 > last.saturating_sub(start) * 9;
    if is_open { Estimate::more_than(length_ms) } else { Estimate::exact(length_ms) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_is_a_lower_limit_if_it_reaches_the_first_writes_or_the_end_of_the_fault() {
        let span = |seconds: [u64; 2]| span(&seconds.map(Duration::from_secs), Duration::ZERO, Duration::from_secs(10));
        assert_eq!(span([7, 9]), Estimate::exact(2000.0));
        assert_eq!(span([7, 10]), Estimate::more_than(3000.0));
        assert_eq!(span([0, 2]), Estimate::more_than(2000.0));
    }
}
