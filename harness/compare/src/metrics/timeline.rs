//! The phases, the faults and the requests of a run, for the charts and for `runs.csv`.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::{Kind, Operation};
use netsplit_nemesis::idle_periods::IDLE_PERIODS;

use super::freshness::Freshness;
use super::{CompletedRun, served_at};
use crate::pipeline::Trial;

/// The phases, faults and requests of a run.
#[derive(Clone)]
pub(crate) struct Timeline {
    pub(crate) main_phase: Range<Duration>,
    /// The period whose requests count toward the shares and the latencies.
    pub(crate) measured: Option<Range<Duration>>,
    pub(crate) final_reads_from: Duration,
    /// The period and the description of each fault.
    pub(crate) faults: Vec<(Range<Duration>, String)>,
    /// Whether the run has a fault, a slow disk or idle periods. A nemesis can generate none in a short run.
    pub(crate) is_disturbed: bool,
    /// The requests of the main phase. They are kept only for the first seed and the failovers, which the charts show.
    pub(crate) requests: Vec<Request>,
}

/// A completed request.
#[derive(Clone, Copy)]
pub(crate) struct Request {
    pub(crate) sent_at: Duration,
    pub(crate) latency: Duration,
    pub(crate) outcome: Kind,
    pub(crate) is_read: bool,
    /// Whether the request is a stale read or a lost write.
    pub(crate) is_anomaly: bool,
}

impl Timeline {
    pub(super) fn new(
        completed_run: &CompletedRun<'_>,
        operations: &[Operation<'_>],
        freshness: &Freshness,
    ) -> Timeline {
        let CompletedRun { run, trial: Trial { case, results, .. }, .. } = *completed_run;
        let main_phase = completed_run.main_phase();
        let charted_until = match &run.scenario {
            _ if !run.has_first_seed && !run.is_failover => Duration::ZERO,
            scenario if scenario.has_long_fault() => completed_run.load_period().end,
            _ => main_phase.end,
        };

        let to_request = |operation: &Operation<'_>| {
            let sent_at =
                Some(operation.invocation().time).filter(|time| (main_phase.start..charted_until).contains(time))?;
            let completion = operation.completion()?;
            Some(Request {
                sent_at,
                latency: completion.time.saturating_sub(sent_at),
                outcome: if served_at(operation).is_some() { Kind::Ok } else { completion.kind },
                is_read: operation.f() == "read",
                is_anomaly: freshness.is_anomaly(operation),
            })
        };
        let to_period = |(start_ms, end_ms)| Duration::from_millis(start_ms)..Duration::from_millis(end_ms);

        Timeline {
            measured: super::streams::window(completed_run).map(|window| window.measured()),
            final_reads_from: case.settled_at(),
            faults: results.effects.iter().map(|effect| (to_period(effect.window_ms), effect.fault.clone())).collect(),
            is_disturbed: !case.families_in_plan().is_empty() || case.nemesis.contains(IDLE_PERIODS.name),
            requests: operations.iter().filter_map(to_request).collect(),
            main_phase,
        }
    }
}
