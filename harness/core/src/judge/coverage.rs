//! Measures fault coverage for a batch of runs: which host pairs were partitioned, which hosts were isolated, and so
//! on. A goal counts as covered only if the fault blocked a message or overlapped with an operation.
//!
//! The report also estimates how many random partitions would cover the same goals. If a random test covers each of m
//! goals with probability at least p, then ln(m/ε) / −ln(1−p) tests cover all goals with probability 1−ε (Majumdar &
//! Niksic, "Why is random testing effective for partition tolerance bugs?", POPL 2018, the general construction).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::Event;
use netsplit_nemesis::family::Family;
use netsplit_runtime::node::REDIS_HOST;

use crate::plan::case::Case;
use crate::plan::{Plan, to_millis};
use crate::recording::Recording;
use crate::recording::action_record::is_response;

/// The maximum number of hosts for which every bipartition is a coverage goal. Seven hosts have 63 bipartitions.
const MAX_BIPARTITION_HOSTS: usize = 7;

/// The accepted probability (ε) that random partitions leave a goal uncovered.
const MISS_PROBABILITY: f64 = 0.05;

/// A kind of coverage goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Goal {
    /// Two hosts that communicate are partitioned from each other.
    Split,
    /// A host is partitioned from every host that it communicates with.
    Isolated,
    /// The hosts are partitioned into two specific groups.
    Bipartition,
    /// Messages from one host to another are dropped, while the reverse direction works.
    OneWay,
    /// A host is stopped while it is processing a write.
    Crash,
    /// A node serves a read while a fault is active.
    ReadDuring,
    /// A node serves a read after a fault has healed.
    ReadAfter,
}

impl Goal {
    fn label(self) -> &'static str {
        match self {
            Goal::Split => "host pairs partitioned",
            Goal::Isolated => "hosts isolated",
            Goal::Bipartition => "bipartitions",
            Goal::OneWay => "one-way links",
            Goal::Crash => "hosts stopped during a write",
            Goal::ReadDuring => "nodes read during a fault",
            Goal::ReadAfter => "nodes read after a fault",
        }
    }

    /// Returns the probability that a random bipartition of `host_count` hosts covers a given goal of this kind.
    /// Returns `None` if the goal does not concern partitions.
    fn hit_probability(self, host_count: usize) -> Option<f64> {
        let host_count = i32::try_from(host_count).unwrap_or(i32::MAX);
        let bipartition_count = 2_f64.powi(host_count - 1) - 1.0;
        match self {
            Goal::Split => Some(2_f64.powi(host_count - 2) / bipartition_count),
            Goal::Isolated | Goal::Bipartition => Some(1.0 / bipartition_count),
            _ => None,
        }
    }
}

/// The coverage goals of a run or a batch of runs, and whether each goal was reached.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    host_count: usize,
    /// For each kind of goal, maps the name of each goal to whether the goal was covered.
    goals: BTreeMap<Goal, BTreeMap<String, bool>>,
}

impl Coverage {
    /// Computes the coverage of a single run.
    pub fn from_run(case: &Case, recording: &Recording) -> Coverage {
        let hosts = case.fallible_hosts();
        let mut coverage = Coverage { host_count: hosts.len(), goals: BTreeMap::new() };
        let families = case.families();
        let network = NetworkActivity::from_run(case, recording, &hosts);
        if families.contains(&"partition") || families.contains(&"flapping") {
            coverage.record_partitions(&network, &hosts);
        }
        if families.contains(&"one-way") {
            coverage.record_one_way_links(&network, &hosts);
        }
        if families.iter().any(|name| Family::kills_nodes(name)) {
            coverage.record_crashes(case, recording, &hosts);
        }
        if families.iter().any(|family| *family != "none") {
            coverage.record_reads(case, recording);
        }
        coverage
    }

    /// Merges the coverage of another run into this coverage.
    pub fn merge(&mut self, other: &Coverage) {
        self.host_count = self.host_count.max(other.host_count);
        for (goal, coverage_by_name) in &other.goals {
            for (name, is_covered) in coverage_by_name {
                self.record_goal(*goal, name.clone(), *is_covered);
            }
        }
    }

    /// Returns one summary line per kind of goal. Each line shows the covered and total counts and, where applicable,
    /// the number of random partitions needed to cover all goals.
    pub fn summary_lines(&self) -> Vec<String> {
        let lines = self.goals.iter().map(|(goal, coverage_by_name)| {
            let total = coverage_by_name.len();
            let covered_count = coverage_by_name.values().filter(|is_covered| **is_covered).count();
            let probability = goal.hit_probability(self.host_count).filter(|probability| *probability < 1.0);
            let estimate = probability.map(|probability| {
                let partitions = partitions_needed(total, probability);
                format!("; {partitions} random partitions would cover all of them with 95% probability")
            });
            format!("{covered_count}/{total} {}{}", goal.label(), estimate.unwrap_or_default())
        });
        lines.collect()
    }

    /// Returns a description of each goal that was not reached.
    pub fn uncovered_goals(&self) -> Vec<String> {
        let goals = self.goals.iter().flat_map(|(goal, names)| {
            names.iter().filter(|(_, covered)| !**covered).map(|(name, _)| format!("{}: {name}", goal.label()))
        });
        goals.collect()
    }

    fn record_goal(&mut self, goal: Goal, name: String, is_covered: bool) {
        *self.goals.entry(goal).or_default().entry(name).or_default() |= is_covered;
    }

    fn record_partitions(&mut self, network: &NetworkActivity, hosts: &[String]) {
        for (host_index, name) in hosts.iter().enumerate() {
            let peers: Vec<usize> =
                (0..hosts.len()).filter(|peer_index| network.hosts_communicate(host_index, *peer_index)).collect();
            for peer_index in peers.iter().copied().filter(|peer_index| host_index < *peer_index) {
                let is_split = network.intervals.iter().any(|interval| interval.blocks_traffic(host_index, peer_index));
                self.record_goal(Goal::Split, format!("{name}–{}", hosts[peer_index]), is_split);
            }
            if !peers.is_empty() {
                let is_isolated = |interval: &Interval| {
                    peers.iter().all(|peer_index| interval.is_partitioned(host_index, *peer_index))
                        && peers.iter().any(|peer_index| interval.blocks_traffic(host_index, *peer_index))
                };
                self.record_goal(Goal::Isolated, name.clone(), network.intervals.iter().any(is_isolated));
            }
        }
        if hosts.len() <= MAX_BIPARTITION_HOSTS {
            self.record_bipartitions(network, hosts);
        }
    }

    /// Records the bipartition goals. Each side is a bit set of hosts, and the side that contains the first host
    /// identifies the bipartition.
    fn record_bipartitions(&mut self, network: &NetworkActivity, hosts: &[String]) {
        let all_hosts_mask = (1_usize << hosts.len()) - 1;
        for side_mask in (1..all_hosts_mask).filter(|side_mask| side_mask & 1 == 1) {
            let is_on_side = |host: usize| side_mask >> host & 1 == 1;
            let host_pairs = || (0..hosts.len()).flat_map(|a| (a + 1..hosts.len()).map(move |b| (a, b)));
            let is_covered = network.intervals.iter().any(|interval| {
                host_pairs().all(|(a, b)| interval.is_partitioned(a, b) == (is_on_side(a) != is_on_side(b)))
                    && host_pairs().any(|(a, b)| interval.blocks_traffic(a, b))
            });
            let format_side = |is_first_side: bool| {
                let members =
                    (0..hosts.len()).filter(|host| is_on_side(*host) == is_first_side).map(|host| hosts[host].as_str());
                members.collect::<Vec<_>>().join(" ")
            };
            self.record_goal(Goal::Bipartition, format!("{} | {}", format_side(true), format_side(false)), is_covered);
        }
    }

    fn record_one_way_links(&mut self, network: &NetworkActivity, hosts: &[String]) {
        for (from, name) in hosts.iter().enumerate() {
            for to in (0..hosts.len()).filter(|to| network.hosts_communicate(from, *to)) {
                let is_covered = network.intervals.iter().any(|Interval { is_blocked, has_traffic, .. }| {
                    is_blocked[from][to] && !is_blocked[to][from] && has_traffic[from][to]
                });
                self.record_goal(Goal::OneWay, format!("{name}→{}", hosts[to]), is_covered);
            }
        }
    }

    fn record_crashes(&mut self, plan: &Plan, recording: &Recording, hosts: &[String]) {
        for host in hosts {
            let stop_steps = plan
                .schedule
                .iter()
                .filter(|step| step.fault.stops_processes())
                .filter(|step| recording.impacts.get(&step.id).is_some_and(|impact| impact.hosts.contains(host)));
            let mut stop_times = stop_steps.map(|step| Duration::from_millis(recording.resolve_step(step).at_ms));
            // Any service of an application can take part in a write, as the Redis host does.
            let receiver = Some(host.as_str()).filter(|host| *host != REDIS_HOST && !plan.settings().has_services);
            let is_covered = stop_times.any(|stopped_at| has_write_in_flight(recording, receiver, stopped_at));
            self.record_goal(Goal::Crash, host.clone(), is_covered);
        }
    }

    fn record_reads(&mut self, plan: &Plan, recording: &Recording) {
        let is_during_fault = |time: Duration| {
            plan.schedule.iter().any(|step| (step.at_ms..step.ends_ms().min(plan.length_ms)).contains(&to_millis(time)))
        };
        let first_heal_ms = plan.schedule.iter().map(|step| step.ends_ms().min(plan.length_ms)).min();
        let (mut read_during_fault, mut read_after_fault) = (BTreeSet::new(), BTreeSet::new());
        // A transaction can include reads.
        let shows_state =
            |event: &Event<'_>| is_response(*event) && (matches!(event.f, "read" | "txn") || plan.runs_actions());
        for event in recording.history.events().filter(shows_state) {
            let Some(node) = event.node else { continue };
            if read_during_fault.contains(node) && read_after_fault.contains(node) {
                continue;
            }
            if is_during_fault(event.time) {
                read_during_fault.insert(node);
            } else if first_heal_ms.is_some_and(|heal_ms| to_millis(event.time) >= heal_ms) {
                read_after_fault.insert(node);
            }
        }
        let nodes = if plan.settings().has_services {
            plan.deployment.client_facing_nodes(&plan.nodes)
        } else {
            plan.nodes.clone()
        };
        for node in nodes.iter().filter(|node| !plan.dead.contains(node)) {
            self.record_goal(Goal::ReadDuring, node.clone(), read_during_fault.contains(node.as_str()));
            self.record_goal(Goal::ReadAfter, node.clone(), read_after_fault.contains(node.as_str()));
        }
    }
}

/// Returns the number of random partitions needed to cover `goal_count` goals, if each goal is hit with probability
/// `probability`.
fn partitions_needed(goal_count: usize, probability: f64) -> f64 {
    #[expect(clippy::cast_precision_loss, reason = "there are few goals")]
    let goal_count = goal_count as f64;
    ((goal_count / MISS_PROBABILITY).ln() / -(1.0 - probability).ln()).ceil()
}

/// Returns whether a client's write was open at time `time`. If `receiver` is set, only writes to that node count.
fn has_write_in_flight(recording: &Recording, receiver: Option<&str>, time: Duration) -> bool {
    let history = &recording.history;
    let end = history.events().position(|event| event.time >= time).unwrap_or(history.len());
    history.invoked_operations().take_while(|operation| operation.invoked_at() < end).any(|operation| {
        let is_open = operation.completed_at().is_none_or(|position| position >= end);
        is_open && operation.f() != "read" && (receiver.is_none() || operation.invocation().node == receiver)
    })
}

/// A flag for each link, indexed by its sender and then by its receiver.
type Links = Vec<Vec<bool>>;

/// The network activity of a run: which hosts communicated, and the intervals between partition changes.
struct NetworkActivity {
    has_traffic: Links,
    intervals: Vec<Interval>,
}

/// A time interval during which the active partitions did not change.
struct Interval {
    start_ms: u64,
    is_blocked: Links,
    has_traffic: Links,
}

impl NetworkActivity {
    fn from_run(plan: &Plan, recording: &Recording, hosts: &[String]) -> NetworkActivity {
        let mut partitions = Vec::new();
        for step in plan.schedule.iter().filter(|step| step.fault.partition_kind().is_some()) {
            let targets = recording.impacts.get(&step.id).map_or(&[][..], |impact| &impact.hosts);
            for (from, to) in step.active_intervals(plan.length_ms) {
                partitions.push((from..to, &step.fault, targets));
            }
        }

        let mut has_traffic = vec![vec![false; hosts.len()]; hosts.len()];
        let mut intervals = Vec::new();
        for start_ms in partitions.iter().flat_map(|(period, ..)| [period.start, period.end]).collect::<BTreeSet<_>>() {
            let active: Vec<_> = partitions.iter().filter(|(period, ..)| period.contains(&start_ms)).collect();
            let blocks = |from, to| active.iter().any(|(_, fault, targets)| fault.blocks(targets, from, to));
            let is_blocked = hosts.iter().map(|from| hosts.iter().map(|to| blocks(from, to)).collect()).collect();
            intervals.push(Interval { start_ms, is_blocked, has_traffic: has_traffic.clone() });
        }

        let log = &recording.record;
        let indices: Vec<_> = log.hosts.iter().map(|name| hosts.iter().position(|host| **host == **name)).collect();
        for message in log.messages.iter().filter(|message| message.what.is_departure()) {
            let (Some(from), Some(to)) = (indices[usize::from(message.from)], indices[usize::from(message.to)]) else {
                continue;
            };
            has_traffic[from][to] = true;
            let started_count = intervals.partition_point(|interval| interval.start_ms * 1_000_000 <= message.time_ns);
            if let Some(interval) = intervals[..started_count].last_mut() {
                interval.has_traffic[from][to] = true;
            }
        }
        NetworkActivity { has_traffic, intervals }
    }

    /// Returns whether either host ever sent a message to the other.
    fn hosts_communicate(&self, a: usize, b: usize) -> bool {
        self.has_traffic[a][b] || self.has_traffic[b][a]
    }
}

impl Interval {
    fn is_partitioned(&self, a: usize, b: usize) -> bool {
        self.is_blocked[a][b] && self.is_blocked[b][a]
    }

    /// Returns whether the two hosts were partitioned and at least one message was sent between them.
    fn blocks_traffic(&self, a: usize, b: usize) -> bool {
        self.is_partitioned(a, b) && (self.has_traffic[a][b] || self.has_traffic[b][a])
    }
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::{CutKind, Fault, Step, Target};

    use super::*;
    use crate::plan::Config;
    use crate::registry::Registry;
    use crate::simulate;

    /// Returns the coverage of a three-node `redis` run with a single fault.
    fn coverage_with_fault(nemesis: &str, fault: Fault) -> Coverage {
        let time_limit = Duration::from_secs(4);
        let config = Config { nemesis: nemesis.into(), nodes: 3, time_limit, ..Config::default() };
        let mut case = Case::generate(1, &config, &Registry::builtin()).expect("the names are known");
        case.plan.schedule = vec![Step { id: 0, at_ms: 1000, lasts_ms: 2000, mid_sync: false, fault }];
        Coverage::from_run(&case, &simulate::run(&case).expect("the simulated Redis is always available"))
    }

    fn covered_goals(coverage: &Coverage, goal: Goal) -> Vec<&str> {
        coverage.goals[&goal].iter().filter(|(_, covered)| **covered).map(|(name, _)| name.as_str()).collect()
    }

    #[test]
    fn partition_covers_only_the_goals_that_it_affects() {
        let hosts = vec![Target::Host("n1".into())];
        let coverage = coverage_with_fault("partition", Fault::Isolate { kind: CutKind::Drop, hosts });
        assert_eq!(
            covered_goals(&coverage, Goal::Split),
            ["n1–redis"],
            "the nodes of this system do not communicate with each other"
        );
        assert_eq!(covered_goals(&coverage, Goal::Isolated), ["n1"]);
        assert_eq!(covered_goals(&coverage, Goal::Bipartition), ["n1 | n2 n3 redis"]);
        assert_eq!(coverage.goals[&Goal::Bipartition].len(), 7, "4 hosts have 2^3 - 1 bipartitions");
        assert_eq!(covered_goals(&coverage, Goal::ReadAfter), ["n1", "n2", "n3"]);
        assert!(
            coverage.uncovered_goals().contains(&"host pairs partitioned: n2–redis".to_owned()),
            "{:?}",
            coverage.uncovered_goals()
        );
    }

    #[test]
    fn one_way_partition_and_crash_cover_their_targets() {
        let (from, to) = (vec!["n2".to_owned()], vec!["redis".to_owned()]);
        assert_eq!(
            covered_goals(&coverage_with_fault("one-way", Fault::OneWay { from, to }), Goal::OneWay),
            ["n2→redis"]
        );
        let hosts = vec![Target::Host("redis".into())];
        let coverage = coverage_with_fault("crash", Fault::Crash { hosts });
        assert_eq!(covered_goals(&coverage, Goal::Crash), ["redis"]);
        assert!(!coverage.goals.contains_key(&Goal::Split), "a crash is not a partition");
    }

    #[test]
    fn rarer_goals_need_more_random_partitions() {
        assert!((partitions_needed(10, 0.5) - 8.0).abs() < 0.5, "ln(10 / 0.05) / ln 2 is 7.6");
        assert!(partitions_needed(15, 1.0 / 15.0) > 80.0);
    }
}
