//! Checks that a name has at most one holder at a time, and that a dead process is never reported as the holder.
//!
//! A process holds a name for one continuous interval and never regains it. A process that is observed twice therefore
//! held the name throughout the time in between.
//!
//! The check is sound, and it finds every overlap that reads and claims can reveal. Some order of the holders explains
//! all observations unless two holders must each precede the other.

use std::collections::BTreeMap;

use super::name_retention::reported_holder;
use crate::collect_map::CollectMap;
use crate::finding::processes::{HoldingPeriod, NameAnomaly};
use crate::registers::monotonic::stop_positions_by_node;
use crate::{Checker, Evidence, History, Operation, Value, Verdict};

/// A checker for name registries, with one name per key. `claim` takes a process, and either returns that process or is
/// refused. `read` returns the process that holds the name, or nil. Each process registers once, on its own node.
#[derive(Clone, Copy, Debug, Default)]
pub struct SingleHolder {
    /// The fault families that stop a node and kill its processes.
    pub deadly: &'static [&'static str],
}

/// For each process, the operations that reported it as the holder, in invocation order.
type Observations<'h> = BTreeMap<&'h Value, Vec<Operation<'h>>>;

/// Returns the observations of each name. Refusals are ignored, because the holder that they report may be out of date.
fn collect_observations<'h>(operations: &[Operation<'h>]) -> BTreeMap<&'h Value, Observations<'h>> {
    let mut observations_by_name: BTreeMap<&Value, Observations<'_>> = BTreeMap::new();
    for operation in operations {
        if let Some(holder) = reported_holder(operation).filter(|holder| !holder.is_nil()) {
            observations_by_name.entry(operation.key()).or_default().entry(holder).or_default().push(*operation);
        }
    }
    observations_by_name
}

/// The interval during which a process definitely held a name. It runs from the observation that completed first to the
/// observation that was invoked last. If those two overlap, a single instant within the overlap explains all
/// observations.
#[derive(Clone, Copy)]
struct HoldInterval<'a, 'h> {
    holder: &'h Value,
    first_completed: &'a Operation<'h>,
    last_invoked: &'a Operation<'h>,
}

impl<'a, 'h> HoldInterval<'a, 'h> {
    fn new(holder: &'h Value, observations: &'a [Operation<'h>]) -> Option<HoldInterval<'a, 'h>> {
        let first = observations.iter().min_by_key(|observation| observation.completed_at())?;
        Some(HoldInterval { holder, first_completed: first, last_invoked: observations.last()? })
    }

    /// Returns whether this process definitely acquired the name before `other` released it.
    fn began_before(&self, other: &HoldInterval<'_, '_>) -> bool {
        self.first_completed.completed_at() < Some(other.last_invoked.invoked_at())
    }
}

/// Finds two processes that held a name at the same time. Each acquired the name before the other released it, so
/// neither can come first. This is the zone check for registers with unique values (Gibbons & Korach 1997).
fn find_overlapping_holders<'a, 'h>(observations: &'a Observations<'h>) -> Option<[HoldInterval<'a, 'h>; 2]> {
    let mut intervals: Vec<HoldInterval<'_, '_>> =
        observations.iter().filter_map(|(holder, observations)| HoldInterval::new(holder, observations)).collect();
    crate::sort::by_key(&mut intervals, |interval| interval.first_completed.completed_at());
    // For each prefix of the holders, record the holder that was observed last.
    let mut latest_by_prefix: Vec<HoldInterval<'_, '_>> = Vec::with_capacity(intervals.len());
    for interval in &intervals {
        let is_later = |latest_interval: &&HoldInterval<'_, '_>| {
            latest_interval.last_invoked.invoked_at() >= interval.last_invoked.invoked_at()
        };
        latest_by_prefix.push(*latest_by_prefix.last().filter(is_later).unwrap_or(interval));
    }
    intervals.iter().enumerate().find_map(|(index, interval)| {
        let earlier_count = intervals[..index].partition_point(|other| other.began_before(interval));
        let other = latest_by_prefix[..earlier_count].last()?;
        interval.began_before(other).then_some([*other, *interval])
    })
}

fn two_holders_evidence(name: &Value, holders: [HoldInterval<'_, '_>; 2]) -> Evidence {
    let describe = |observation: &&Operation<'_>| {
        let node = observation.invocation().node.unwrap_or("a node");
        let process = observation.completion().map_or(&Value::Nil, |event| event.value);
        format!("#{}: {} at {node} returned {process}", observation.index(), observation.f())
    };
    let to_tenure = |interval: HoldInterval<'_, '_>| HoldingPeriod {
        process: interval.holder.clone(),
        first_seen_by: interval.first_completed.index(),
        last_seen_by: interval.last_invoked.index(),
    };
    let mut observations: Vec<_> =
        holders.iter().flat_map(|holder| [holder.first_completed, holder.last_invoked]).collect();
    crate::sort::by_key(&mut observations, |observation| observation.index());
    observations.dedup_by_key(|observation| observation.index());
    let evidence = Evidence {
        steps: observations.iter().map(describe).collect(),
        ..Evidence::new("two-holders", name, observations.iter().map(|observation| observation.index()))
    };
    evidence.with_anomaly(NameAnomaly::TwoHolders(holders.map(to_tenure)))
}

/// Finds a read that returned a process whose node had been stopped after the process held the name and before the read
/// was invoked.
fn find_dead_holder(
    home_nodes: &BTreeMap<(&Value, &Value), &str>,
    stops_by_node: &BTreeMap<&str, Vec<usize>>,
    name: &Value,
    observations: &Observations<'_>,
) -> Option<Evidence> {
    observations.iter().find_map(|(process, observations)| {
        let node = *home_nodes.get(&(name, *process))?;
        let first_observation = observations.iter().min_by_key(|observation| observation.completed_at())?;
        let stop_position = *stops_by_node
            .get(node)?
            .iter()
            .find(|stop_position| Some(**stop_position) > first_observation.completed_at())?;
        let read = observations.iter().find(|observation| observation.invoked_at() > stop_position)?;
        let (observed_by, read) = (first_observation.index(), read.index());
        let evidence = Evidence {
            steps: vec![
                format!("#{observed_by}: {process} on {node} holds {name}"),
                format!("{node} was then stopped, which killed {process}"),
                format!("#{read}, which started later, got a response from {process}"),
            ],
            ..Evidence::new("dead-holder", name, [observed_by, read])
        };
        let anomaly = NameAnomaly::DeadHolder { process: (*process).clone(), node: node.to_owned(), observed_by, read };
        Some(evidence.with_anomaly(anomaly))
    })
}

impl Checker for SingleHolder {
    fn name(&self) -> &'static str {
        "single-holder"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let observations_by_name = collect_observations(&operations);
        let mut violations = Vec::new();
        let stops_by_node = stop_positions_by_node(history, self.deadly, &operations);
        let claims = operations.iter().filter(|operation| operation.f() == "claim").map(Operation::invocation);
        let home_nodes = claims.filter_map(|claim| Some(((claim.key, claim.value), claim.node?))).collect_map();
        for (name, observations) in &observations_by_name {
            violations
                .extend(find_overlapping_holders(observations).map(|holders| two_holders_evidence(name, holders)));
            violations.extend(find_dead_holder(&home_nodes, &stops_by_node, name, observations));
        }
        let has_enough_observations =
            observations_by_name.values().any(|observations| observations.values().map(Vec::len).sum::<usize>() > 2);
        let pass = Verdict::vacuous_if(!has_enough_observations, "no name was observed three times");
        Verdict::from_violations(violations, None, || pass)
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;
    use crate::history::notation::{check_and_summarize, parse_history};
    use crate::history::random::{self, SplitMix};

    fn check(observations: &[(&str, &str)]) -> String {
        let to_lines = |(f, process): &(&str, &str)| format!("0 invoke {f} x={process}\n0 ok {f} x={process}\n");
        check_and_summarize(&SingleHolder::default(), &observations.iter().map(to_lines).collect::<String>())
    }

    #[test]
    fn rejects_another_holder_between_two_observations() {
        assert_eq!(check(&[("claim", "a"), ("read", "a"), ("claim", "b"), ("read", "b")]), "valid");
        assert_eq!(check(&[("claim", "a"), ("claim", "b"), ("read", "a")]), "two-holders");
        assert_eq!(check(&[("read", "a"), ("read", "b"), ("read", "a")]), "two-holders");
        assert_eq!(check(&[("read", "a"), ("read", "nil"), ("read", "a")]), "vacuous");
    }

    #[test]
    fn concurrent_observations_may_be_in_either_order() {
        let concurrent_reads = "0 invoke read x=nil\n1 invoke read x=nil\n0 ok read x=a\n1 ok read x=b\n";
        let later_read = "0 invoke read x=nil\n0 ok read x=";
        assert_eq!(check_and_summarize(&SingleHolder::default(), &format!("{concurrent_reads}{later_read}a")), "valid");
        assert_eq!(
            check_and_summarize(
                &SingleHolder::default(),
                &format!("{concurrent_reads}{later_read}a\n{later_read}b\n{later_read}a")
            ),
            "two-holders"
        );
    }

    #[test]
    fn rejects_a_read_of_a_holder_whose_node_crashed() {
        let claim = "0@n1 invoke claim x=a\n0@n1 ok claim x=a\n";
        let (read_start, read_end) = ("1@n2 invoke read x=nil\n", "1@n2 ok read x=a\n");
        let crash = "~@n1 info crash n1\n";
        let check = |lines: &[&str]| check_and_summarize(&SingleHolder { deadly: &["crash"] }, &lines.concat());
        assert_eq!(check(&[claim, read_start, read_end, crash, read_start, read_end]), "dead-holder");
        assert_eq!(check(&[claim, read_start, read_end, read_start, crash, read_end]), "valid");
        assert_eq!(check(&[claim, read_start, read_end, &crash.replace("n1", "n2"), read_start, read_end]), "valid");
    }

    #[test]
    fn rejects_overlapping_hold_intervals() {
        let read_invocations = "0 invoke read x=nil\n1 invoke read x=nil\n";
        let first_responses = "0 ok read x=a\n1 ok read x=b\n";
        let second_responses = "1 ok read x=b\n0 ok read x=a\n";
        assert_eq!(
            check_and_summarize(
                &SingleHolder::default(),
                &[read_invocations, first_responses, read_invocations, second_responses].concat()
            ),
            "two-holders"
        );
    }

    #[test]
    fn agrees_with_pairwise_comparison_on_random_histories() {
        let mut verdict_counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let mut rng = SplitMix(seed);
            let (mut lines, mut in_flight) = (String::new(), [false; 3]);
            for _ in 0..14 {
                let process = usize::try_from(rng.below(3)).unwrap();
                let line = if in_flight[process] {
                    format!("ok read x=p{}", rng.below(4))
                } else {
                    "invoke read x=nil".into()
                };
                in_flight[process] = !in_flight[process];
                writeln!(lines, "{process} {line}").unwrap();
            }
            let history = parse_history(&lines);
            let operations = history.operations().unwrap();
            let observations_by_name = collect_observations(&operations);
            let intervals: Vec<HoldInterval<'_, '_>> = observations_by_name
                .values()
                .flatten()
                .filter_map(|(holder, observations)| HoldInterval::new(holder, observations))
                .collect();
            let overlaps = |a: &HoldInterval<'_, '_>, b: &HoldInterval<'_, '_>| a.began_before(b) && b.began_before(a);
            let has_overlap = intervals
                .iter()
                .enumerate()
                .any(|(index, interval)| intervals[..index].iter().any(|other| overlaps(interval, other)));
            assert_eq!(SingleHolder::default().check(&history).is_invalid(), has_overlap, "seed {seed}:\n{lines}");
            verdict_counts[usize::from(has_overlap)] += 1;
        }
        assert!(
            random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 100),
            "{verdict_counts:?}"
        );
    }

    #[test]
    fn a_refusal_is_not_an_observation() {
        let refused_claim = "0 invoke claim x=c\n0 ok claim x={refused b}\n";
        let observation = "0 invoke read x=nil\n0 ok read x=a\n";
        assert_eq!(
            check_and_summarize(
                &SingleHolder::default(),
                &[observation, refused_claim, observation, observation].concat()
            ),
            "valid"
        );
    }
}
