//! Converts a history to the times and results that the clients in the regions observed.
//!
//! The simulated clients are next to every node. A client in another region has sent its request earlier, and gets the
//! response later. That leg of the journey is added afterward, which is exact for requests that do not wait for each other.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::{Actor, History, Kind, Operation};
use netsplit_runtime::node::rng::labeled_rng;
use rand::seq::IndexedRandom;

use super::CompletedRun;

/// A region that is isolated or lost.
struct RegionFault {
    region: usize,
    period: Range<Duration>,
    /// Whether the region's hosts are lost. Its clients then still reach the other regions.
    is_loss: bool,
}

impl<'a> CompletedRun<'a> {
    /// Returns the history as the clients saw it.
    pub(crate) fn history(&self) -> Cow<'a, History> {
        if self.settings.regions.is_none() || self.clients.0.is_empty() {
            return Cow::Borrowed(&self.trial.recording.history);
        }

        let scenario = &self.run.scenario;
        let hits_region = scenario.has_long_fault() && self.placement.is_whole_region(scenario.hosts());
        let region = scenario.hosts().first().filter(|_| hits_region).and_then(|host| self.placement.region_of(host));
        let fault =
            region.map(|region| RegionFault { region, period: self.fault_period(), is_loss: scenario.is_loss() });
        Cow::Owned(as_seen_by_clients(self, fault.as_ref()))
    }
}

impl RegionFault {
    /// Returns whether the fault stops a request or its response, which are on their way during `transit`.
    fn blocks(&self, client_region: usize, node_region: usize, transit: &Range<Duration>) -> bool {
        let is_affected = node_region == self.region || !self.is_loss && client_region == self.region;
        is_affected
            && client_region != node_region
            && transit.start < self.period.end
            && transit.end > self.period.start
    }
}

/// Returns the history with the clients' times. A response that came too late or from across a partition is lost.
fn as_seen_by_clients(completed_run: &CompletedRun<'_>, fault: Option<&RegionFault>) -> History {
    let CompletedRun { trial, placement, clients, .. } = *completed_run;
    let case = &trial.case;
    let history = &trial.recording.history;
    let main_phase = completed_run.main_phase();
    let timeout = case.request_timeout();
    let mut rng = labeled_rng(case.seed, "distant clients");
    let mut events = history.events().collect::<Vec<_>>();
    let mut idle_since: BTreeMap<u64, Duration> = BTreeMap::new();
    let operations = history.operations().unwrap_or_default();
    let mut last_process = operations.iter().map(Operation::process).max().unwrap_or_default();
    for operation in operations {
        let (invocation, process) = (operation.invocation(), operation.process());
        let client_region = main_phase.contains(&invocation.time).then(|| clients.of(process).region);
        let node_region = invocation.node.and_then(|node| placement.region_of(node));
        let Some((client_region, node_region)) = client_region.zip(node_region) else { continue };
        let mut delays = [Duration::ZERO; 2];
        if client_region != node_region {
            let latencies_ms = placement.regions.latencies_ms(client_region, node_region);
            let simulated_ms = placement.regions.one_way_ms[0][0];
            let mut sample_ms = || *latencies_ms.choose(&mut rng).expect("a link has a latency");
            delays = delays.map(|_| Duration::from_millis(sample_ms().saturating_sub(simulated_ms)));
        }
        let earliest = idle_since.get(&process).copied().unwrap_or_default();
        let sent_at = invocation.time.saturating_sub(delays[0]).max(earliest);
        events[operation.invoked_at()].time = sent_at;
        let Some(index) = operation.completed_at() else { continue };
        let latency = events[index].time.saturating_sub(invocation.time) + delays[0] + delays[1];
        events[index].time = sent_at + latency;
        idle_since.insert(process, events[index].time);
        let is_blocked =
            fault.is_some_and(|fault| fault.blocks(client_region, node_region, &(sent_at..sent_at + latency)));
        if events[index].kind == Kind::Ok && (is_blocked || client_region != node_region && latency > timeout) {
            events[index].kind = Kind::Info;
            events[index].value = invocation.value;
            events[index].error = Some("the response did not reach the client's region in time");
            // A process ends with an unknown outcome, so the request gets a process of its own.
            let client_count = clients.0.len() as u64;
            let client = process % client_count;
            last_process = (last_process / client_count + 1) * client_count + client;
            events[index].process = Actor::Process(last_process);
            events[operation.invoked_at()].process = Actor::Process(last_process);
        }
    }
    events.sort_by_key(|event| event.time);
    (0..).zip(&mut events).for_each(|(index, event)| event.index = index);
    events.into_iter().collect()
}
