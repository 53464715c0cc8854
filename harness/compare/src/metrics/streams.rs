//! Groups the requests of a run into streams.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_core::pause::{self, Outages};
use netsplit_programs::config_types::ProgramConfig;
use netsplit_workloads::retarget::RETARGET;

use super::CompletedRun;
use super::loss::missed_existing_link;
use super::stream::{Attempt, Downtime, RESOLUTION, Stream, Window};
use crate::inputs::{Situation, has_registers};
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plans::requests::{has_plain_requests, lacks_updates};
use crate::plans::{Probe, Scenario};
use crate::statistics::{Estimate, to_ms};

/// The kinds of requests that are measured separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RequestKind {
    /// A read that changes nothing.
    Read,
    /// A read of a link that also counts a click, if the design has click counters.
    Click,
    /// An update of an existing link or key, or the only kind of write that a workload has.
    Write,
    /// A new link of a design that also has updates.
    Create,
    /// A claim of an alias, which only some designs support.
    Claim,
    /// A request of a workload that has no plain reads and writes, such as a transaction or an application's action.
    Other,
}

impl RequestKind {
    /// Classifies a request of a run of `case`.
    pub(super) fn of(case: &Case, request: &Operation<'_>) -> RequestKind {
        let has_links = case.workload.name == RETARGET.name;
        match request.f() {
            _ if !has_links && !has_plain_requests(case) => RequestKind::Other,
            "read" if has_links && request.argument().is_nil() => RequestKind::Click,
            "read" => RequestKind::Read,
            "claim" => RequestKind::Claim,
            "create" if has_links && !lacks_updates(case) => RequestKind::Create,
            _ => RequestKind::Write,
        }
    }

    /// Returns whether the request is the same work for every design, so that more features do not make a design slower.
    pub(crate) fn is_common(self) -> bool {
        !matches!(self, RequestKind::Click | RequestKind::Claim)
    }

    pub(crate) fn is_read(self) -> bool {
        self == RequestKind::Read
    }

    pub(crate) fn is_write(self) -> bool {
        matches!(self, RequestKind::Write | RequestKind::Other)
    }
}

/// The requests that form one stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StreamId {
    pub(crate) region: usize,
    /// Whether the clients are in an isolated region, or use the minority side of a partition.
    pub(crate) is_cut_off: bool,
    pub(crate) kind: RequestKind,
}

pub(crate) type Streams = BTreeMap<StreamId, Stream>;

/// The longest pause of the clients that are not cut off.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pause {
    /// The pause in the reads, or `None` if the workload has none.
    pub(crate) reads: Option<Downtime>,
    pub(crate) writes: Option<Downtime>,
    /// The longer pause.
    pub(crate) downtime: Downtime,
    /// The same in milliseconds. It is infinite if requests still failed at the end.
    pub(crate) estimate: Estimate,
}

/// Returns the part of the main phase that counts in a run without a planned fault.
pub fn after_warm_up(case: &Case) -> Range<Duration> {
    let Range { start, end } = case.main_phase();
    start + end.saturating_sub(start) / 5..end
}

/// Returns `None` if the run measures no requests.
pub(super) fn window(completed_run: &CompletedRun<'_>) -> Option<Window> {
    let CompletedRun { run, trial: Trial { case, results, .. }, settings, placement, .. } = *completed_run;
    // Simulated clients reach every region, so a client that discovers its node would not notice that it is isolated.
    let escapes_isolation =
        placement.sites().len() > 1 && case.program_config().is_some_and(|cluster| cluster.discover.is_some());

    let period = match &run.scenario {
        Scenario::Situation(Situation::Partition, _) if escapes_isolation => return None,
        scenario if scenario.has_long_fault() => completed_run.load_period(),
        Scenario::Situation(..) | Scenario::Probe(Probe::Redirects) => {
            pause::period_of_faults(results).unwrap_or_else(|| after_warm_up(case))
        }
        _ => return None,
    };

    let interval = if has_registers(case.workload) { settings.request_interval() } else { RESOLUTION };
    // The workload's requests leave at any millisecond of a tick.
    let head_start = Duration::from_millis(case.tick_ms.saturating_sub(1) / 2);
    let is_long_fault = run.scenario.has_long_fault();
    let counts_new_connections = run.scenario.situation().is_some_and(Situation::has_passing_faults);
    Some(Window {
        period,
        is_long_fault,
        counts_new_connections,
        interval,
        key_cycle: settings.key_cycle(),
        head_start,
    })
}

pub(super) fn measure(completed_run: &CompletedRun<'_>, operations: &[Operation<'_>], window: &Window) -> Streams {
    let CompletedRun { trial, placement, clients, .. } = *completed_run;
    let outages = Outages::new(&trial.case, &trial.recording, placement.regions.failover_delay);
    let impairments = Outages::with_impaired_nodes(&trial.case, &trial.recording);
    let main_phase = completed_run.main_phase();
    let healed_at = if window.is_long_fault { completed_run.fault_period().end } else { Duration::MAX };

    let mut connections = BTreeSet::new();
    let mut attempts: BTreeMap<StreamId, Vec<Attempt>> = BTreeMap::new();
    for (request, served_at) in &pause::requests(&trial.recording, operations) {
        let sent_at = request.invocation().time;
        let node = request.node();
        let opens_connection = connections.insert((request.process(), node));

        if !main_phase.contains(&sent_at) || outages.divert(request) {
            continue;
        }

        let region = clients.of(request.process()).region;
        let kind = RequestKind::of(&trial.case, request);
        let id = StreamId { region, is_cut_off: is_cut_off(completed_run, region, node), kind };
        let is_useless = request.f() == "read" && missed_existing_link(request, &trial.case.setup);
        let served_at = served_at.filter(|time| *time < healed_at && !is_useless);
        let is_at_impaired_node = !window.is_long_fault && impairments.divert(request);
        attempts.entry(id).or_default().push(Attempt { sent_at, served_at, opens_connection, is_at_impaired_node });
    }

    attempts.iter().map(|(id, attempts)| (*id, Stream::new(attempts, window))).collect()
}

fn is_cut_off(CompletedRun { run, placement, .. }: &CompletedRun<'_>, client_region: usize, node: &str) -> bool {
    let Scenario::Situation(Situation::Partition, minority) = &run.scenario else { return false };
    if placement.sites().len() > 1 {
        placement.region_of(&minority[0]) == Some(client_region)
    } else {
        minority.iter().any(|host| host == node)
    }
}

impl Pause {
    /// Returns `None` if the run has no fault, or if some kind of request did not succeed even before the fault.
    pub(super) fn new(completed_run: &CompletedRun<'_>, streams: &Streams, window: &Window) -> Option<Pause> {
        let CompletedRun { run, trial, settings, .. } = *completed_run;
        let read_share = settings.traffic.unwrap_or_default().reads;

        let mut reads = None;
        let mut writes = None;
        for (id, stream) in streams.iter().filter(|(id, _)| !id.is_cut_off && run.scenario != Scenario::HEALTHY) {
            if id.kind.is_read() && read_share > 0.0 {
                reads = reads.max(Some(stream.downtime?));
            } else if id.kind.is_write() && read_share < 1.0 {
                writes = writes.max(Some(stream.downtime?));
            }
        }

        let downtime = reads.max(writes)?;
        let estimate = match downtime {
            Downtime::NONE if has_registers(trial.case.workload) => Estimate::exact(0.0),
            Downtime::NONE => Estimate::new(0.0, 0.0, to_ms(window.interval)),
            // The service can have resumed at any time since the previous request.
            Downtime::Recovered(length) => Estimate::exact(to_ms(length)).with_overestimate(to_ms(window.interval)),
            // Only a system with unknown timeouts gets a fault of this length, and it could still fail over later.
            _ if run.fault_length > Some(2 * settings.scaled_fault_length()) => {
                Estimate::more_than(to_ms(run.fault_length(settings)))
            }
            _ => Estimate::exact(f64::INFINITY),
        };
        Some(Pause { reads, writes, downtime, estimate })
    }
}
