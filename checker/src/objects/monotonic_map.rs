//! Checks atomic reads of several registers that only increase (Jepsen's `monotonic-cycle`).
//!
//! The reads must have an order in which no register decreases. Two reads that observe two registers increasing in
//! opposite orders show read skew. The check is exact: such an order exists if and only if the per-register orders form
//! no cycle.

use std::collections::BTreeMap;

use crate::txn::cycles::{Dependency, find_shortest_cycle, format_cycle};
use crate::txn::graph::{GraphBuilder, WW};
use crate::{Checker, Evidence, History, Value, Verdict};

/// A checker for monotonic registers. A read returns a map from keys to integers. An increment returns `[key number]`
/// or a map.
#[derive(Clone, Copy, Debug, Default)]
pub struct MonotonicMap;

/// The index of a successful operation and the numbers that it returned.
struct Observation<'h> {
    index: u64,
    numbers: BTreeMap<&'h Value, i64>,
}

/// Parses the numbers in a response, skipping nil entries of a map. Returns `None` if the response is not a map of
/// integers or a `[key number]` pair.
fn parse_numbers(response: &Value) -> Option<BTreeMap<&Value, i64>> {
    let parse_entry = |(key, number): (_, &Value)| number.as_int().map(|number| (key, number));
    match (response.as_map(), response.as_list()) {
        (Some(map), _) => map.iter().filter(|(_, number)| !number.is_nil()).map(parse_entry).collect(),
        (_, Some([key, number])) => Some(BTreeMap::from([parse_entry((key, number))?])),
        _ => None,
    }
}

impl Checker for MonotonicMap {
    fn name(&self) -> &'static str {
        "monotonic-cycle"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let (mut observations, mut decode_error) = (Vec::new(), None);
        for operation in &operations {
            let Some(response) = operation.response() else { continue };
            match parse_numbers(response) {
                Some(numbers) => observations.push(Observation { index: operation.index(), numbers }),
                // An increment may be acknowledged without returning a number.
                None if operation.f() != "read" => {}
                None => {
                    let reason = format!("#{}: the result {response} is not a map of integers", operation.index());
                    decode_error = decode_error.or(Some(reason));
                }
            }
        }
        let cycle = find_shortest_cycle(&build_order_graph(&observations).build());
        let violations = cycle.iter().map(|cycle| build_evidence(&observations, cycle)).collect();
        let is_vacuous = observations.iter().all(|observation| observation.numbers.len() < 2);
        Verdict::from_violations(violations, decode_error, || {
            Verdict::vacuous_if(is_vacuous, "no read returned more than one number")
        })
    }
}

/// Builds a graph with an edge from each operation that observed a number to each operation that observed the next
/// larger number for that key.
fn build_order_graph(observations: &[Observation<'_>]) -> GraphBuilder {
    let mut observers_by_key: BTreeMap<&Value, BTreeMap<i64, Vec<u32>>> = BTreeMap::new();
    for (position, observation) in (0..).zip(observations) {
        for (key, number) in &observation.numbers {
            observers_by_key.entry(key).or_default().entry(*number).or_default().push(position);
        }
    }
    let mut graph = GraphBuilder::new(observations.len());
    for observers in observers_by_key.into_values() {
        let observers: Vec<Vec<u32>> = observers.into_values().collect();
        observers.windows(2).for_each(|adjacent| graph.connect_all(&adjacent[0], &adjacent[1], WW));
    }
    graph
}

fn build_evidence(observations: &[Observation<'_>], cycle: &[Dependency]) -> Evidence {
    let cycle: Vec<&Observation<'_>> = cycle.iter().map(|step| &observations[step.from as usize]).collect();
    let steps = cycle.iter().zip(cycle.iter().cycle().skip(1)).map(|(earlier, later)| {
        let increase = earlier.numbers.iter().find_map(|(key, smaller)| {
            later.numbers.get(key).filter(|larger| smaller < *larger).map(|larger| (key, smaller, larger))
        });
        let (key, smaller, larger) = increase.expect("an edge exists only where a number increased");
        format!(
            "#{} saw {smaller} for {key} and #{} saw {larger}, so #{} comes later",
            earlier.index, later.index, later.index
        )
    });
    let mut operations: Vec<u64> = cycle.iter().map(|observation| observation.index).collect();
    let summary =
        format!("some number decreases in every order of the operations: {} is a cycle", format_cycle(&operations));
    operations.sort_unstable();
    Evidence { summary, steps: steps.collect(), ..Evidence::new("read-skew", &Value::Nil, operations) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    fn check_reads(results: &[&str]) -> String {
        let to_lines = |results: &&str| read_lines(results);
        check_and_summarize(&MonotonicMap, &results.iter().map(to_lines).collect::<String>())
    }

    fn read_lines(result: &str) -> String {
        format!("0 invoke read\n0 ok read {result}\n")
    }

    #[test]
    fn reads_that_see_two_registers_grow_in_opposite_orders_are_skewed() {
        assert_eq!(check_reads(&["{x 1 y 1}", "{x 2 y 1}", "{x 2 y 2}"]), "valid");
        assert_eq!(check_reads(&["{x 2 y 1}", "{x 1 y 2}"]), "read-skew");
        assert_eq!(check_reads(&["{x 1 y 2}", "{y 1 z 2}", "{z 1 x 2}"]), "read-skew");
        // The real-time order of the reads does not matter.
        assert_eq!(check_reads(&["{x 2 y 2}", "{x 1 y 1}"]), "valid");
        assert_eq!(check_reads(&["{x 1}", "{x 2}"]), "vacuous");
        assert_eq!(check_reads(&["7"]), "unknown");
    }

    #[test]
    fn an_increment_is_ordered_by_the_number_it_returns() {
        let increment = "1 invoke inc x\n1 ok inc [x 5]\n";
        let check_with_read =
            |read: &str| check_and_summarize(&MonotonicMap, &(increment.to_owned() + &read_lines(read)));
        assert_eq!(check_with_read("{x 5 y 1}"), "valid");
        assert_eq!(check_and_summarize(&MonotonicMap, "1 invoke inc x\n1 ok inc x"), "vacuous");
    }
}
