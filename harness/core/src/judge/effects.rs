//! Measures how each fault affected messages, operations, connections and stored bytes. A fault that had no effect
//! tested nothing.

pub(super) mod untested;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::{History, Kind};
use netsplit_nemesis::class::FaultClass;
use netsplit_nemesis::inject::FaultImpact;
use netsplit_nemesis::{CLIENTS, Step};
use netsplit_runtime::net::message_log::{Message, MessageEvent, MessageLog};
use netsplit_runtime::node::REDIS_HOST;
use serde::{Deserialize, Serialize};

use crate::plan::Plan;
use crate::recording::Recording;

/// The measured effect of a single fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Effect {
    /// The ID of the fault's step in the schedule.
    pub step: u32,
    /// A human-readable description of the fault.
    pub fault: String,
    /// The times at which the fault started and healed, in milliseconds.
    pub window_ms: (u64, u64),
    /// The count for each kind of effect, such as `messages blocked`. Zero counts are omitted.
    pub hits: BTreeMap<String, u64>,
}

impl Effect {
    /// Returns the times at which the fault started and healed.
    pub(super) fn window(&self) -> (Duration, Duration) {
        (Duration::from_millis(self.window_ms.0), Duration::from_millis(self.window_ms.1))
    }

    /// Returns whether the fault had any effect.
    pub fn is_effective(&self) -> bool {
        !self.hits.is_empty()
    }
}

/// Measures the effect of each step in the schedule, using the message log, the history and the simulation's counters.
pub(crate) fn measure_effects(plan: &Plan, recording: &Recording) -> Vec<Effect> {
    let no_impact = FaultImpact::default();
    let times_by_node = operation_times(&recording.history);
    plan.schedule
        .iter()
        .map(|step| {
            let impact = recording.impacts.get(&step.id).unwrap_or(&no_impact);
            let step = &recording.resolve_step(step);
            let mut effect = Effect {
                step: step.id,
                fault: step.fault.describe(&impact.hosts),
                window_ms: (step.at_ms.min(plan.length_ms), step.ends_ms().min(plan.length_ms)),
                hits: BTreeMap::new(),
            };
            let context =
                StepContext { plan, recording, times_by_node: &times_by_node, step, impact, window: effect.window() };
            effect.hits = context.count_effects();
            effect
        })
        .collect()
}

/// The times of the operations that one node received, in ascending order.
#[derive(Default)]
struct OperationTimes {
    invocations: Vec<Duration>,
    completions: Vec<Duration>,
}

fn operation_times(history: &History) -> BTreeMap<Option<&str>, OperationTimes> {
    let mut times_by_node: BTreeMap<_, OperationTimes> = BTreeMap::new();
    for event in history.client_events() {
        let times = times_by_node.entry(event.node).or_default();
        let list = if event.kind == Kind::Invoke { &mut times.invocations } else { &mut times.completions };
        list.push(event.time);
    }
    times_by_node
}

fn count_before(times: &[Duration], limit: Duration) -> u64 {
    times.partition_point(|time| *time < limit) as u64
}

/// A schedule step, with all the data needed to measure its effect.
struct StepContext<'r> {
    plan: &'r Plan,
    recording: &'r Recording,
    times_by_node: &'r BTreeMap<Option<&'r str>, OperationTimes>,
    step: &'r Step,
    impact: &'r FaultImpact,
    window: (Duration, Duration),
}

impl StepContext<'_> {
    fn count_effects(&self) -> BTreeMap<String, u64> {
        let mut effect_counts: BTreeMap<String, u64> =
            self.impact.counts.iter().map(|(label, count)| ((*label).to_owned(), *count)).collect();
        let mut add_count = |label: &str, count: u64| *effect_counts.entry(label.to_owned()).or_default() += count;
        let is_to_target = |_: &str, to: &str| self.is_target(to);
        let (start, end) = self.window;
        let fault = &self.step.fault;
        match fault.class() {
            FaultClass::Partition => {
                let is_blocked = |from: &str, to: &str| fault.blocks(&self.impact.hosts, from, to);
                add_count("messages blocked", self.count_sent(|_| true, is_blocked));
                add_count("messages blocked", self.count_intercepted(is_blocked));
                // Traffic on turmoil's own sockets is not recorded, so count the client requests to partitioned nodes
                // instead.
                if self.recording.record.messages.is_empty() {
                    add_count("operations during the cut", self.count_partitioned());
                }
            }
            FaultClass::Kill | FaultClass::PowerOff => {
                let interrupted_count = self.count_in_flight(start);
                let refused_count = self.count_sent(|message| message.what == MessageEvent::Connect, is_to_target);
                add_count("operations interrupted", interrupted_count);
                add_count("connections refused", refused_count);
                // Killing an idle process still has an effect, because the process loses its in-memory state.
                if interrupted_count + refused_count == 0 {
                    add_count("processes killed", self.impact.hosts.len() as u64);
                }
            }
            FaultClass::Stop => add_count("operations in flight", self.count_in_flight(start)),
            FaultClass::Pause => {
                add_count("operations interrupted", self.count_in_flight(start));
                add_count("messages kept waiting", self.count_sent(|_| true, is_to_target));
            }
            FaultClass::Latency => {
                let involves_target = |from: &str, to: &str| self.is_target(from) || self.is_target(to);
                add_count("messages delayed", self.count_sent(|_| true, involves_target));
            }
            FaultClass::Clock => {
                let operation_count = self.count_in_flight(end);
                add_count("operations under a wrong clock", operation_count);
                if operation_count == 0 && self.plan.settings().reads_clock_when_idle {
                    add_count("clocks changed", self.impact.hosts.len() as u64);
                }
            }
            // The simulation has already counted the effects of the remaining faults.
            _ => {}
        }
        effect_counts.retain(|_, count| *count > 0);
        effect_counts
    }

    fn is_target(&self, host: &str) -> bool {
        self.impact.hosts.iter().any(|target| target == host)
    }

    /// Returns whether the fault partitions `node` from another node or from the clients.
    fn is_partitioned(&self, node: &str) -> bool {
        let (fault, hosts) = (&self.step.fault, &self.impact.hosts);
        let mut other_hosts =
            self.plan.nodes.iter().map(String::as_str).chain([CLIENTS]).filter(|other| *other != node);
        other_hosts.any(|other| fault.blocks(hosts, node, other) || fault.blocks(hosts, other, node))
    }

    /// Counts the operations that clients invoked on partitioned nodes while the fault was active.
    fn count_partitioned(&self) -> u64 {
        let (from, to) = self.window;
        let nodes = self.times_by_node.iter().filter(|(node, _)| node.is_some_and(|node| self.is_partitioned(node)));
        nodes.map(|(_, times)| count_before(&times.invocations, to) - count_before(&times.invocations, from)).sum()
    }

    /// Counts the messages and connection attempts that were sent while the fault was active and that match both
    /// filters.
    fn count_sent(&self, message_filter: impl Fn(&Message) -> bool, link_filter: impl Fn(&str, &str) -> bool) -> u64 {
        let MessageLog { hosts, messages, .. } = &self.recording.record;
        let link_matches: Vec<Vec<bool>> =
            hosts.iter().map(|from| hosts.iter().map(|to| link_filter(from, to)).collect()).collect();
        let mut count = 0;
        for (from_ms, to_ms) in self.step.active_intervals(self.plan.length_ms) {
            let start_index = messages.partition_point(|message| message.time_ns < from_ms * 1_000_000);
            let messages_in_interval =
                messages[start_index..].iter().take_while(|message| message.time_ns < to_ms * 1_000_000);
            count += messages_in_interval
                .filter(|message| message.what.is_departure() && message_filter(message))
                .filter(|message| link_matches[usize::from(message.from)][usize::from(message.to)])
                .count() as u64;
        }
        count
    }

    /// Counts the messages on matching links that were sent before the fault became active and were due while it lasted,
    /// if their connection delivered nothing in that time.
    fn count_intercepted(&self, link_filter: impl Fn(&str, &str) -> bool) -> u64 {
        let MessageLog { hosts, messages } = &self.recording.record;
        let index_at = |ms: u64| messages.partition_point(|message| message.time_ns < ms * 1_000_000);
        let connection_of = |message: &Message| (message.from, message.to, message.port, message.dialled);
        let max_latency_ms = self.plan.latencies.iter().map(|link| link.ms.max()).fold(self.plan.tick_ms, u64::max);

        let mut count = 0;
        for (from_ms, to_ms) in self.step.active_intervals(self.plan.length_ms) {
            let period = Duration::from_millis(from_ms)..Duration::from_millis(to_ms);
            let messages_in_period = &messages[index_at(from_ms)..index_at(to_ms)];
            let deliveries = messages_in_period.iter().filter(|message| message.what == MessageEvent::Deliver);
            let live_connections: BTreeSet<_> = deliveries.map(connection_of).collect();

            let is_intercepted = |message: &&Message| {
                let (from, to) = (&*hosts[usize::from(message.from)], &*hosts[usize::from(message.to)]);
                message.what == MessageEvent::Send
                    && link_filter(from, to)
                    && period.contains(&(message.time() + self.plan.min_latency(from, to)))
                    && !live_connections.contains(&connection_of(message))
            };
            let recent_messages = &messages[index_at(from_ms.saturating_sub(max_latency_ms))..index_at(from_ms)];
            count += recent_messages.iter().filter(is_intercepted).count() as u64;
        }
        count
    }

    /// Counts the operations that were in flight on the target hosts at any time from the start of the fault to `end`. If
    /// Redis is a target, all hosts are included, because every operation uses Redis.
    fn count_in_flight(&self, end: Duration) -> u64 {
        let mut invoked_count = 0;
        let mut completed_count = 0;
        for (node, times) in self.times_by_node {
            if self.is_target(REDIS_HOST) || node.is_some_and(|node| self.is_target(node)) {
                invoked_count += count_before(&times.invocations, end);
                completed_count += count_before(&times.completions, self.window.0);
            }
        }
        invoked_count - completed_count
    }
}
