//! Measures availability on each side of a partition.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_compare::metrics::served_at;
use netsplit_compare::statistics::Ratio;
use netsplit_nemesis::Fault;

use crate::plan::CLIENTS;
use crate::plan::case::Case;
use crate::recording::Recording;

/// Explains majority-side availability to a reader.
pub(super) const MAJORITY_DEFINITION: &str = "The share of requests that succeeded before the partition healed, at nodes \
    that could reach a majority of the nodes. Only requests from the middle half of a partition count, which leaves time \
    for the last responses. A failover that outlasts the first quarter lowers the share. Partitions that are shorter than 100 link latencies do not count.";

/// Explains minority-side availability to a reader.
pub(super) const MINORITY_DEFINITION: &str = "The same share at nodes that could not reach a majority.";

/// The length of the shortest measurable partition, in link latencies. Its last quarter must fit a whole request.
const MIN_PARTITION_LATENCIES: u64 = 100;

/// The successful requests on each side of the partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Availability {
    /// The successful requests at nodes that could reach a majority.
    pub(super) majority: Ratio,
    /// The successful requests at the other nodes.
    pub(super) minority: Ratio,
}

/// A fault that separated nodes, as it occurred in the run.
struct Partition<'a> {
    fault: &'a Fault,
    /// The hosts that the fault's targets, such as the leader, turned out to be.
    hosts: &'a [String],
    period: Range<Duration>,
}

impl Partition<'_> {
    fn separates(&self, a: &str, b: &str) -> bool {
        a != b && (self.fault.blocks(self.hosts, a, b) || self.fault.blocks(self.hosts, b, a))
    }

    fn measures(&self, sent_at: Duration, min_length: Duration) -> bool {
        let length = self.period.end.saturating_sub(self.period.start);
        length >= min_length && (self.period.start + length / 4..self.period.start + length * 3 / 4).contains(&sent_at)
    }
}

/// Counts the requests on each side of the partitions of a run.
pub(super) fn by_side(case: &Case, recording: &Recording, operations: &[Operation<'_>]) -> Availability {
    let nodes = case.client_facing_nodes();
    let partitions = find_partitions(case, recording, &nodes);
    let max_latency_ms = case.latencies.iter().map(|link| link.ms.max()).max().unwrap_or(0);
    let min_length = Duration::from_millis(MIN_PARTITION_LATENCIES * max_latency_ms);
    let mut availability = Availability::default();
    for operation in operations {
        let sent_at = operation.invocation().time;
        let node = operation.node();
        let active = || partitions.iter().filter(|partition| partition.period.contains(&sent_at));
        let Some(healed_at) = active().map(|partition| partition.period.end).min() else { continue };
        let reaches = |host: &str| !active().any(|partition| partition.separates(node, host));
        // A request that cannot arrive says nothing about the system.
        if !reaches(CLIENTS) || !active().all(|partition| partition.measures(sent_at, min_length)) {
            continue;
        }
        let has_majority = 2 * nodes.iter().filter(|peer| reaches(peer)).count() > nodes.len();
        let side = if has_majority { &mut availability.majority } else { &mut availability.minority };
        side.record(served_at(operation).is_some_and(|time| time < healed_at));
    }
    availability
}

fn find_partitions<'a>(case: &'a Case, recording: &'a Recording, nodes: &[String]) -> Vec<Partition<'a>> {
    let all_hosts = case.cluster().hosts();
    let mut partitions = Vec::new();
    for step in &case.schedule {
        let hosts = recording.impacts.get(&step.id).map_or(&[][..], |impact| &impact.hosts);
        for (start_ms, end_ms) in recording.resolve_step(step).active_intervals(case.length_ms) {
            let period = Duration::from_millis(start_ms)..Duration::from_millis(end_ms);
            partitions.push(Partition { fault: &step.fault, hosts, period });
        }
    }
    partitions
        .retain(|partition| nodes.iter().any(|node| all_hosts.iter().any(|host| partition.separates(node, host))));
    partitions
}

#[cfg(test)]
mod tests {
    use netsplit_nemesis::{CutKind, Step, Target};

    use super::*;
    use crate::plan::Config;
    use crate::registry::Registry;
    use crate::simulate;

    fn measure(system: &str, fault: Fault, lasts_ms: u64) -> Availability {
        let config = Config {
            system: system.into(),
            workload: "set".into(),
            nemesis: "none".into(),
            time_limit: Duration::from_secs(4),
            clients: 100,
            rate: 30,
            ..Config::default()
        };
        let mut case = Case::generate(2, &config, &Registry::builtin()).unwrap();
        case.plan.schedule = vec![Step { id: 0, at_ms: 1000, lasts_ms, mid_sync: false, fault }];
        case.plan.clear_final_ops();
        let recording = simulate::run(&case).unwrap();
        by_side(&case, &recording, &recording.history.operations().unwrap())
    }

    fn cut(sides: [&str; 2]) -> Fault {
        Fault::Cut { kind: CutKind::Stall, sides: sides.map(|side| side.split(' ').map(Into::into).collect()).into() }
    }

    #[test]
    fn waiting_for_the_partition_to_heal_is_not_a_success() {
        let Availability { majority, minority } = measure("redis", cut(["n1 n2 redis", "n3 n4 n5"]), 1500);
        assert!(majority.all > 0 && majority.hits == 0, "{majority:?}");
        assert!(minority.all > 0 && minority.hits == minority.all, "{minority:?}");
    }

    #[test]
    fn short_partitions_and_unreachable_nodes_are_not_measured() {
        assert_eq!(measure("redis", cut(["n1 n2 redis", "n3 n4 n5"]), 1495), Availability::default());
        let Availability { majority, minority } =
            measure("redis", cut([&format!("n4 n5 {CLIENTS}"), "n1 n2 n3"]), 2000);
        assert!(majority.all == 0 && minority.all > 0, "{majority:?} {minority:?}");
    }

    #[test]
    fn an_isolated_leader_is_a_minority() {
        let fault = Fault::Isolate { kind: CutKind::Drop, hosts: vec![Target::Leader] };
        let Availability { majority, minority } = measure("raft", fault, 3000);
        assert!(majority.hits > 0 && minority.all > 0 && minority.hits == 0, "{majority:?} {minority:?}");
    }
}
