//! Histories that were ordered by the clocks of several machines. A value that one machine read before another began to write it
//! shows that their clocks differ; then a contradiction counts only if it is there however far apart they are.
//!
//! What was read of whom bounds the difference of each two clocks, and a system of such differences is solved by shortest paths
//! (Bellman 1958). Some of its solutions are tried: one that leaves nothing to contradict the model makes the verdict unknown.
//! Where no value was read too early, the times are taken as those of one clock.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::in_judge_clocks::*;
use crate::formats::sort_by_clock;
use crate::{Actor, Event, History, Kind, Value};

/// As many machines are told apart.
const MAX_MACHINES: usize = 64;
/// Clocks further apart than that are no clocks. Nanoseconds.
const MAX_MARGIN_NS: i128 = 3_600_000_000_000;
/// As many settings of the clocks are tried between the nearest and the furthest that fit what was read.
const MARGIN_STEPS: i128 = 12;
/// Where what was read leaves the furthest open: the first step beyond the nearest, which then doubles. Nanoseconds.
const INITIAL_MARGIN_NS: i128 = 100_000;

/// How the clocks have to be set for `is_valid` to be true, in words, if they differ and can be set so.
pub fn explain_by_clock_skew(history: &History, is_valid: impl Fn(&History) -> bool) -> Option<String> {
    let clocks = ClockConstraints::from_history(history)?;
    clocks.bounds.values().any(|bound| *bound < 0).then_some(())?;
    let max_margin = clocks.max_feasible_margin()?;
    let margins: Vec<i128> = if max_margin < MAX_MARGIN_NS {
        (0..=MARGIN_STEPS).map(|step| max_margin * step / MARGIN_STEPS).collect()
    } else {
        std::iter::once(0).chain((0..2 * MARGIN_STEPS).map(|shift| INITIAL_MARGIN_NS << shift)).collect()
    };
    margins.into_iter().find_map(|margin| {
        let offsets = clocks.solve(margin)?;
        is_valid(&clocks.apply_offsets(history, &offsets)).then(|| clocks.describe_offsets(&offsets))
    })
}

struct ClockConstraints<'h> {
    machines: Vec<&'h Arc<str>>,
    /// Of each process its machine.
    machine_by_process: BTreeMap<&'h Actor, usize>,
    /// How much further ahead the clock of the first machine may be set than that of the second, at most: nobody reads from the
    /// first what it begins to write later.
    bounds: BTreeMap<(usize, usize), i128>,
}

impl<'h> ClockConstraints<'h> {
    /// `None` if there are not several machines, or if a process is on several of them.
    fn from_history(history: &'h History) -> Option<ClockConstraints<'h>> {
        let (mut machines, mut machine_by_process) = (Vec::new(), BTreeMap::new());
        for event in &history.events {
            let node = event.node.as_ref()?;
            let machine = machines.iter().position(|machine| *machine == node).unwrap_or_else(|| {
                machines.push(node);
                machines.len() - 1
            });
            if machines.len() > MAX_MACHINES || *machine_by_process.entry(&event.process).or_insert(machine) != machine
            {
                return None;
            }
        }
        let mut clocks = ClockConstraints { machines, machine_by_process, bounds: BTreeMap::new() };
        clocks.collect_bounds(history);
        (clocks.machines.len() > 1).then_some(clocks)
    }

    fn collect_bounds(&mut self, history: &'h History) {
        // values that are written twice tell nothing
        let mut unique_writes: BTreeMap<(&Value, &Value), Option<&Event>> = BTreeMap::new();
        for event in history.events.iter().filter(|event| event.kind == Kind::Invoke) {
            for written_pair in accessed_values(event, true) {
                unique_writes.entry(written_pair).and_modify(|first| *first = None).or_insert(Some(event));
            }
        }
        for completion in history.events.iter().filter(|event| event.kind == Kind::Ok) {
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

    /// How far ahead each clock is to be set so that all that was read was begun at least `margin` before; `None` if it
    /// can't be.
    fn solve(&self, margin: i128) -> Option<Vec<i128>> {
        let mut offsets = vec![0; self.machines.len()];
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

    /// The largest distance for which there is a solution, up to [`MAX_MARGIN_NS`]; `None` if there is none at all.
    fn max_feasible_margin(&self) -> Option<i128> {
        self.solve(0)?;
        let (mut feasible, mut infeasible) = (0, MAX_MARGIN_NS + 1);
        while feasible + 1 < infeasible {
            let middle = i128::midpoint(feasible, infeasible);
            *(if self.solve(middle).is_some() { &mut feasible } else { &mut infeasible }) = middle;
        }
        Some(feasible)
    }

    fn apply_offsets(&self, history: &History, offsets: &[i128]) -> History {
        let mut events = history.events.clone();
        for event in &mut events {
            let offset_ns = u64::try_from(offsets[self.machine_by_process[&event.process]]).unwrap_or(u64::MAX);
            event.time = event.time.saturating_add(Duration::from_nanos(offset_ns));
        }
        let (order, _) = sort_by_clock(&events, |event| event.time.as_nanos());
        History { events: order.into_iter().map(|position| events[position].clone()).collect() }
    }

    fn describe_offsets(&self, offsets: &[i128]) -> String {
        let describe_clock = |(machine, offset): (&&Arc<str>, &i128)| {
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

/// The keys and values that an event writes, or else reads.
fn accessed_values(event: &Event, select_writes: bool) -> Vec<(&Value, &Value)> {
    if &*event.f != "txn" {
        return if event.value.is_nil() { Vec::new() } else { vec![(&event.key, &event.value)] };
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

    /// What is said of a table whose times two machines measured, if their clocks can be set so that it is a register's.
    fn skew_explanation(rows: &str) -> Option<String> {
        let table = format!("node,client,start,end,f,value\n{rows}");
        let imported = formats::read(table.as_bytes(), None).expect("a table");
        assert!(imported.by_time);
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
        // what each reads of the other bounds the difference from both sides
        let mutual_reads = "n2,b,0.065,0.070,read,2\nn2,b,0.080,0.085,write,3\nn1,a,0.118,0.119,read,3\n";
        assert!(skew_explanation(&format!("{WRITES}{mutual_reads}")).is_some());
    }

    #[test]
    fn keeps_a_violation_that_clock_skew_cannot_explain() {
        // one machine goes back to what it had overwritten
        assert_eq!(skew_explanation(&format!("{WRITES}n2,b,0.065,0.070,read,2\nn1,a,0.200,0.210,read,1\n")), None);
        // nothing was read too early, so the times are those of one clock
        assert_eq!(skew_explanation(&format!("{WRITES}n2,b,0.200,0.210,read,1\n")), None);
        // each reads what the other writes only later
        let crossed_reads = "n2,b,0.065,0.070,read,2\nn2,b,0.200,0.210,write,3\nn1,a,0.120,0.130,read,3\n";
        assert_eq!(skew_explanation(&format!("{WRITES}{crossed_reads}")), None);
    }
}
