//! Checks whether clock skew can explain a violation in a history that was ordered by the clocks of several machines.
//!
//! If one machine reads a value before another machine starts to write it, their clocks must differ. A violation then
//! only counts if it persists for any clock offsets. If no value was read too early, all times are assumed to come from
//! one clock.
//!
//! Each read of another machine's write bounds the offset between the two clocks. This system of difference constraints
//! is solved with shortest paths (Bellman 1958), and several of its solutions are tried. If any solution makes the
//! history satisfy the model, the verdict is unknown.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::reading::ties::{Endpoint, NEVER, Span, order_endpoints};
use crate::{Actor, Event, History, Kind, Operation, Value};

/// The maximum number of machines that are supported.
const MAX_MACHINES: usize = 64;
/// The largest delay between a write and its read that is considered, in nanoseconds. Larger clock skew is implausible.
const MAX_MARGIN_NS: i128 = 3_600_000_000_000;
/// The number of steps in which the range from the smallest to the largest feasible margin is sampled.
const MARGIN_STEPS: i128 = 12;
/// The first nonzero margin to try when the reads set no upper bound, in nanoseconds. Each further attempt doubles it.
const INITIAL_MARGIN_NS: i128 = 100_000;

/// Searches for clock offsets under which `is_valid` returns `true`, and describes them. Returns `None` if there is no
/// sign of clock skew or no such offsets are found.
pub(super) fn explain_by_clock_skew(history: &History, is_valid: impl Fn(&History) -> bool) -> Option<String> {
    let constraints = ClockConstraints::from_history(history)?;
    constraints.bounds.values().any(|bound| *bound < 0).then_some(())?;
    let max_margin = constraints.max_feasible_margin()?;
    let margins: Vec<i128> = if max_margin < MAX_MARGIN_NS {
        (0..=MARGIN_STEPS).map(|step| max_margin * step / MARGIN_STEPS).collect()
    } else {
        std::iter::once(0).chain((0..2 * MARGIN_STEPS).map(|shift| INITIAL_MARGIN_NS << shift)).collect()
    };
    margins.into_iter().find_map(|margin| {
        let offsets = constraints.solve(margin)?;
        is_valid(&constraints.apply_offsets(history, &offsets)).then(|| constraints.describe_offsets(&offsets))
    })
}

struct ClockConstraints<'h> {
    machines: Vec<&'h str>,
    /// The index of the machine that each process runs on.
    machine_by_process: BTreeMap<Actor<'h>, usize>,
    /// For each (writer, reader) pair of machines, how much more the writer's clock may be advanced than the reader's,
    /// in nanoseconds. The bound ensures that no read completes before its write is invoked.
    bounds: BTreeMap<(usize, usize), i128>,
}

impl<'h> ClockConstraints<'h> {
    /// Collects the constraints of a history. Returns `None` if an event has no node, if there are fewer than two
    /// machines or too many, or if a process runs on several machines.
    fn from_history(history: &'h History) -> Option<ClockConstraints<'h>> {
        let (mut machines, mut machine_by_process) = (Vec::new(), BTreeMap::new());
        for event in history.client_events() {
            let node = event.node?;
            let machine = machines.iter().position(|machine| *machine == node).unwrap_or_else(|| {
                machines.push(node);
                machines.len() - 1
            });
            if machines.len() > MAX_MACHINES || *machine_by_process.entry(event.process).or_insert(machine) != machine {
                return None;
            }
        }
        let mut constraints = ClockConstraints { machines, machine_by_process, bounds: BTreeMap::new() };
        constraints.collect_bounds(history);
        (constraints.machines.len() > 1).then_some(constraints)
    }

    fn collect_bounds(&mut self, history: &'h History) {
        // A value that is written more than once does not identify its writer, so it is ignored.
        let mut unique_writes: BTreeMap<(&Value, &Value), Option<Event<'_>>> = BTreeMap::new();
        for event in history.client_events().filter(|event| event.kind == Kind::Invoke) {
            for written_pair in accessed_values(event, true) {
                unique_writes.entry(written_pair).and_modify(|first| *first = None).or_insert(Some(event));
            }
        }
        for completion in history.client_events().filter(|event| event.kind == Kind::Ok) {
            for read_pair in accessed_values(completion, false) {
                let Some(write) = unique_writes.get(&read_pair).copied().flatten() else { continue };
                let (writer, reader) =
                    (self.machine_by_process[&write.process], self.machine_by_process[&completion.process]);
                if writer != reader {
                    let delay = to_nanos(completion.time) - to_nanos(write.time);
                    let bound = self.bounds.entry((writer, reader)).or_insert(delay);
                    *bound = delay.min(*bound);
                }
            }
        }
    }

    /// Returns how far to advance each clock so that every read completes at least `margin` nanoseconds after its write
    /// is invoked. Returns `None` if that is impossible.
    fn solve(&self, margin: i128) -> Option<Vec<i128>> {
        let mut offsets = vec![0; self.machines.len()];
        // Bellman-Ford: offsets that still change after one round per machine indicate a negative cycle.
        for _ in 0..=self.machines.len() {
            let mut has_converged = true;
            for ((writer, reader), bound) in &self.bounds {
                let max_offset = offsets[*reader] + bound - margin;
                has_converged &= offsets[*writer] <= max_offset;
                offsets[*writer] = max_offset.min(offsets[*writer]);
            }
            if has_converged {
                let min_offset = offsets.iter().copied().min()?;
                return Some(offsets.into_iter().map(|offset| offset - min_offset).collect());
            }
        }
        None
    }

    /// Returns the largest margin that has a solution, up to [`MAX_MARGIN_NS`]. Returns `None` if there is no solution
    /// at all.
    fn max_feasible_margin(&self) -> Option<i128> {
        self.solve(0)?;
        let (mut feasible_margin, mut infeasible_margin) = (0, MAX_MARGIN_NS + 1);
        while feasible_margin + 1 < infeasible_margin {
            let middle = i128::midpoint(feasible_margin, infeasible_margin);
            *(if self.solve(middle).is_some() { &mut feasible_margin } else { &mut infeasible_margin }) = middle;
        }
        Some(feasible_margin)
    }

    fn apply_offsets(&self, history: &History, offsets: &[i128]) -> History {
        let operations: Vec<Operation<'_>> = history.invoked_operations().collect();
        let shift = |event: Event<'_>| {
            let time = to_nanos(event.time) + offsets[self.machine_by_process[&event.process]];
            i64::try_from(time).unwrap_or(NEVER - 1)
        };
        let to_span = |operation: &Operation<'_>| Span {
            process: operation.process(),
            start: shift(operation.invocation()),
            end: operation.completion().map_or(NEVER, shift),
        };

        let endpoints = order_endpoints(&operations.iter().map(to_span).collect::<Vec<_>>());
        let to_event = |(endpoint, index): (Endpoint, u64)| {
            let operation = operations[endpoint.span as usize];
            let event = operation.completion().filter(|_| endpoint.is_completion).unwrap_or(operation.invocation());
            Event { index, time: Duration::from_nanos(endpoint.time.unsigned_abs()), ..event }
        };
        endpoints.into_iter().zip(0..).map(to_event).collect()
    }

    fn describe_offsets(&self, offsets: &[i128]) -> String {
        let describe_clock = |(machine, offset): (&&str, &i128)| {
            let offset = if *offset < 1_000_000 {
                format!("{offset} ns")
            } else {
                format!("{} ms", (offset + 999_999) / 1_000_000)
            };
            format!("the clock of `{}` by {offset}", machine.escape_debug())
        };
        let adjustments: Vec<String> =
            self.machines.iter().zip(offsets).filter(|(_, offset)| **offset > 0).map(describe_clock).collect();
        format!(
            "the violation may be caused by clock skew: it disappears after advancing {}; record all times \
             with one clock",
            adjustments.join(" and ")
        )
    }
}

fn to_nanos(time: Duration) -> i128 {
    i128::try_from(time.as_nanos()).unwrap_or(i128::MAX / 4)
}

/// Returns the key-value pairs that an event writes if `select_writes` is set, and the pairs that it reads otherwise.
fn accessed_values(event: Event<'_>, select_writes: bool) -> Vec<(&Value, &Value)> {
    if event.f != "txn" {
        return if event.value.is_nil() { Vec::new() } else { vec![(event.key, event.value)] };
    }
    let mut pairs = Vec::new();
    for step in event.value.as_list().unwrap_or_default() {
        let Some([f, key, value]) = step.as_list() else { continue };
        let is_read = matches!(f.as_text(), Some("r" | "read"));
        match value.as_list() {
            _ if is_read == select_writes || value.is_nil() => {}
            Some(elements) if is_read => pairs.extend(elements.iter().map(|element| (key, element))),
            _ => pairs.push((key, value)),
        }
    }
    pairs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::judge;
    use crate::linearizable::Options;
    use crate::{Verdict, formats};

    /// Returns the clock skew explanation for an invalid register history whose times come from two machines.
    fn skew_explanation(rows: &str) -> Option<String> {
        let csv_text = format!("node,client,start,end,f,value\n{rows}");
        let imported = formats::read(csv_text.as_bytes(), None).expect("a table");
        assert!(imported.origin.is_sorted_by_time);
        let is_valid = |history: &History| {
            judge("register", None, history, Options::default()).is_ok_and(|result| result.verdict == Verdict::VALID)
        };
        assert!(!is_valid(&imported.history));
        explain_by_clock_skew(&imported.history, is_valid)
    }

    const WRITES: &str = "n1,a,0.000,0.010,write,1\nn1,a,0.100,0.110,write,2\n";

    #[test]
    fn attributes_a_violation_to_clock_skew_if_an_offset_removes_it() {
        let explanation = skew_explanation(&format!("{WRITES}n2,b,0.065,0.070,read,2\n")).expect("the clocks differ");
        assert!(explanation.contains("the clock of `n2` by 30 ms"), "{explanation}");
        // Each machine reads the other's write, which bounds the offset from both sides.
        let mutual_reads = "n2,b,0.065,0.070,read,2\nn2,b,0.080,0.085,write,3\nn1,a,0.118,0.119,read,3\n";
        assert!(skew_explanation(&format!("{WRITES}{mutual_reads}")).is_some());
    }

    #[test]
    fn keeps_a_violation_that_clock_skew_cannot_explain() {
        // One machine reads a value that it has already overwritten.
        assert_eq!(skew_explanation(&format!("{WRITES}n2,b,0.065,0.070,read,2\nn1,a,0.200,0.210,read,1\n")), None);
        // No value was read too early, so the times are assumed to come from one clock.
        assert_eq!(skew_explanation(&format!("{WRITES}n2,b,0.200,0.210,read,1\n")), None);
        // Each machine reads a value that the other writes later.
        let crossed_reads = "n2,b,0.065,0.070,read,2\nn2,b,0.200,0.210,write,3\nn1,a,0.120,0.130,read,3\n";
        assert_eq!(skew_explanation(&format!("{WRITES}{crossed_reads}")), None);
    }
}
