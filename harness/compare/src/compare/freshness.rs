//! Counts stale reads and lost writes in histories of registers and counters.
//!
//! The checkers decide whether a history is legal. These counts show how often clients saw old data, including in
//! systems that allow it. Both are lower bounds: an operation counts only if no order of concurrent operations excuses
//! it.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{History, Operation, Outcome, Value};

use crate::comparison::REGISTER_WORKLOADS;
use crate::comparison::measure::Ratio;

/// The kind of object that a workload reads and writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ObjectKind {
    Register,
    Counter,
}

impl ObjectKind {
    /// Returns the object of a workload, or `None` if this module cannot measure the workload.
    pub(super) fn from_workload(workload: &str) -> Option<ObjectKind> {
        match workload {
            "ping" | "counter" => Some(ObjectKind::Counter),
            _ => REGISTER_WORKLOADS.contains(&workload).then_some(ObjectKind::Register),
        }
    }

    /// Returns the model with which `netsplit check` rejects a stale read of this object.
    pub(super) fn strict_model(self) -> &'static str {
        match self {
            ObjectKind::Register => "cas-register",
            ObjectKind::Counter => "counter",
        }
    }
}

/// The counts for one history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Freshness {
    /// Successful reads that missed a write that was acknowledged before the read began.
    pub(super) stale_reads: Ratio,
    /// Acknowledged writes that no final read reflects. Keys without a final read are not counted.
    pub(super) lost_writes: Ratio,
    /// The key of a stale read.
    pub(super) stale_key: Option<Value>,
}

/// Counts the anomalies in `history`. The reads that begin at `final_reads_from` or later are the final reads.
pub(super) fn count_anomalies(object_kind: ObjectKind, history: &History, final_reads_from: Duration) -> Freshness {
    let mut operations_by_key: BTreeMap<&Value, Vec<Operation<'_>>> = BTreeMap::new();
    for operation in history.operations().into_iter().flatten() {
        operations_by_key.entry(&operation.invocation.key).or_default().push(operation);
    }
    let mut freshness = Freshness::default();
    for (key, operations) in operations_by_key {
        let writes = Writes::new(object_kind, &operations);
        let mut min_missed_by_final_read = None::<u64>;
        for read in operations.iter().filter(|operation| operation.f() == "read") {
            let Outcome::Ok(value) = read.outcome() else { continue };
            let is_stale = writes.is_stale(value, read.invoked_at);
            freshness.stale_reads.record(is_stale);
            if is_stale {
                freshness.stale_key.get_or_insert_with(|| key.clone());
            }
            if read.invocation.time >= final_reads_from {
                let missed_writes = writes.count_missed(value, read.invoked_at);
                min_missed_by_final_read =
                    Some(min_missed_by_final_read.map_or(missed_writes, |n| n.min(missed_writes)));
            }
        }
        if let Some(lost_count) = min_missed_by_final_read {
            freshness.lost_writes.add(Ratio { hits: lost_count, all: writes.acknowledged.len() as u64 });
        }
    }
    freshness
}

/// An acknowledged write. Positions are indexes into the history.
struct AcknowledgedWrite {
    invoked_at: usize,
    completed_at: usize,
    /// The latest invocation among this write and the writes that were acknowledged before it.
    latest_invocation: usize,
}

/// The writes to one key.
struct Writes<'h> {
    object_kind: ObjectKind,
    /// The acknowledged writes, sorted by completion index.
    acknowledged: Vec<AcknowledgedWrite>,
    /// For each register value, the last history index at which a write of that value could have taken effect.
    last_effect_index: BTreeMap<&'h Value, usize>,
}

impl<'h> Writes<'h> {
    fn new(object_kind: ObjectKind, operations: &[Operation<'h>]) -> Writes<'h> {
        let mut writes = Writes { object_kind, acknowledged: Vec::new(), last_effect_index: BTreeMap::new() };
        for write in operations.iter().filter(|operation| operation.f() != "read") {
            let completed_at = match write.outcome() {
                Outcome::Fail => continue,
                Outcome::Ok(response) if response.as_refused().is_some() => continue,
                Outcome::Ok(_) => write.completed_at,
                Outcome::Info => None,
            };
            let argument = &write.invocation.value;
            let value = argument.as_list().filter(|_| write.f() == "cas").and_then(<[Value]>::last).unwrap_or(argument);
            let last_effect_index = writes.last_effect_index.entry(value).or_default();
            *last_effect_index = completed_at.unwrap_or(usize::MAX).max(*last_effect_index);
            let to_acknowledged_write =
                |completed_at| AcknowledgedWrite { invoked_at: write.invoked_at, completed_at, latest_invocation: 0 };
            writes.acknowledged.extend(completed_at.map(to_acknowledged_write));
        }
        writes.acknowledged.sort_unstable_by_key(|write| write.completed_at);
        let mut latest_invocation = 0;
        for write in &mut writes.acknowledged {
            latest_invocation = write.invoked_at.max(latest_invocation);
            write.latest_invocation = latest_invocation;
        }
        writes
    }

    fn acknowledged_before(&self, position: usize) -> &[AcknowledgedWrite] {
        &self.acknowledged[..self.acknowledged.partition_point(|write| write.completed_at < position)]
    }

    /// Returns the history index from which any newly invoked write overwrites `value`.
    ///
    /// Returns `usize::MAX` for a value that was never written, other than the initial value. Reading such a value is a
    /// different anomaly, which the checkers report.
    fn overwritten_from(&self, value: &Value) -> usize {
        self.last_effect_index.get(value).copied().unwrap_or(if value.is_nil() { 0 } else { usize::MAX })
    }

    /// Returns whether [`Writes::count_missed`] is above zero, in logarithmic time.
    fn is_stale(&self, value: &Value, read_at: usize) -> bool {
        match self.object_kind {
            ObjectKind::Counter => self.count_missed(value, read_at) > 0,
            ObjectKind::Register => {
                let last_write = self.acknowledged_before(read_at).last();
                last_write.is_some_and(|write| write.latest_invocation >= self.overwritten_from(value))
            }
        }
    }

    /// Counts the acknowledged writes that a read of `value`, invoked at `read_at`, certainly does not reflect.
    fn count_missed(&self, value: &Value, read_at: usize) -> u64 {
        let earlier_writes = self.acknowledged_before(read_at);
        match self.object_kind {
            // The counter workloads only increment by one.
            ObjectKind::Counter => {
                let observed_count = value.as_int().and_then(|count| u64::try_from(count).ok()).unwrap_or(0);
                (earlier_writes.len() as u64).saturating_sub(observed_count)
            }
            ObjectKind::Register => {
                let overwritten_from = self.overwritten_from(value);
                earlier_writes.iter().filter(|write| write.invoked_at >= overwritten_from).count() as u64
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::linearizable::Linearizable;
    use netsplit_checker::models::RegisterSpec;
    use netsplit_checker::objects::counter::Counter;
    use netsplit_checker::{Actor, Checker, Event, Kind};
    use rand::{Rng, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// Builds a history from `(process, kind, f, value)` events, one per second. Value 0 is nil.
    fn history_from_events(events: &[(u64, Kind, &str, i64)]) -> History {
        let to_event = |(index, &(process, kind, f, value)): (u64, &(u64, Kind, &str, i64))| Event {
            index,
            time: Duration::from_secs(index),
            process: Actor::Process(process),
            node: None,
            kind,
            f: f.into(),
            key: Value::text("k"),
            value: if value == 0 { Value::Nil } else { Value::Int(value) },
            error: None,
        };
        History { events: (0..).zip(events).map(to_event).collect() }
    }

    /// Builds a history of operations that do not overlap.
    fn sequential_history(operations: &[(&'static str, i64)]) -> History {
        let to_event_pair = |&(f, value): &(&'static str, i64)| [(0, Kind::Invoke, f, value), (0, Kind::Ok, f, value)];
        history_from_events(&operations.iter().flat_map(to_event_pair).collect::<Vec<_>>())
    }

    #[test]
    fn a_write_is_lost_only_if_no_final_read_reflects_it() {
        let anomaly_counts = |object_kind, operations: &[(&'static str, i64)]| {
            let Freshness { stale_reads, lost_writes, .. } =
                count_anomalies(object_kind, &sequential_history(operations), Duration::from_secs(6));
            [stale_reads.hits, stale_reads.all, lost_writes.hits, lost_writes.all]
        };
        let register_ops =
            |reads: [i64; 2]| [("write", 1), ("write", 2), ("write", 3), ("read", reads[0]), ("read", reads[1])];
        assert_eq!(anomaly_counts(ObjectKind::Register, &register_ops([3, 3])), [0, 2, 0, 3]);
        assert_eq!(anomaly_counts(ObjectKind::Register, &register_ops([1, 3])), [1, 2, 0, 3]);
        assert_eq!(anomaly_counts(ObjectKind::Register, &register_ops([1, 0])), [2, 2, 2, 3]);
        let counter_ops =
            |reads: [i64; 2]| [("add", 0), ("add", 0), ("add", 0), ("read", reads[0]), ("read", reads[1])];
        assert_eq!(anomaly_counts(ObjectKind::Counter, &counter_ops([2, 3])), [1, 2, 0, 3]);
        assert_eq!(anomaly_counts(ObjectKind::Counter, &counter_ops([1, 2])), [2, 2, 1, 3]);
    }

    /// Generates overlapping operations. Each read returns an arbitrary earlier state, and some writes time out.
    fn random_history(rng: &mut ChaCha8Rng, write_op: &'static str) -> History {
        let (mut events, mut pending, mut write_count) = (Vec::new(), BTreeMap::new(), 0);
        let mut processes = [0, 1, 2];
        for _ in 0..14 {
            let process = &mut processes[rng.random_range(0..3)];
            match pending.remove(process) {
                Some(("read", _)) => events.push((*process, Kind::Ok, "read", rng.random_range(0..=write_count))),
                Some((f, value)) if rng.random_ratio(1, 5) => {
                    events.push((*process, Kind::Info, f, value));
                    *process += 3;
                }
                Some((f, value)) => events.push((*process, Kind::Ok, f, value)),
                None => {
                    let f = if rng.random() { "read" } else { write_op };
                    write_count += i64::from(f == write_op);
                    let value = if f == "write" { write_count } else { 0 };
                    pending.insert(*process, (f, value));
                    events.push((*process, Kind::Invoke, f, value));
                }
            }
        }
        let mut history = history_from_events(&events);
        // A counter starts at zero, not at nil.
        let counter_reads = history
            .events
            .iter_mut()
            .filter(|event| write_op == "add" && &*event.f == "read" && event.kind == Kind::Ok);
        counter_reads.filter(|event| event.value.is_nil()).for_each(|event| event.value = Value::Int(0));
        history
    }

    #[test]
    fn the_strict_checker_rejects_every_history_with_a_stale_read() {
        let register_checker = Linearizable::new(RegisterSpec::new(Value::Nil));
        let checks: [(ObjectKind, &str, &dyn Checker); 2] =
            [(ObjectKind::Register, "write", &register_checker), (ObjectKind::Counter, "add", &Counter::default())];
        for (object_kind, write_op, checker) in checks {
            let mut stale_history_count = 0;
            for seed in 0..500 {
                let history = random_history(&mut ChaCha8Rng::seed_from_u64(seed), write_op);
                let freshness = count_anomalies(object_kind, &history, Duration::ZERO);
                let is_stale = freshness.stale_reads.hits > 0;
                assert!(!is_stale || checker.check(&history).is_invalid(), "{object_kind:?}, seed {seed}");
                assert!(is_stale || freshness.lost_writes.hits == 0, "{object_kind:?}, seed {seed}");
                stale_history_count += u32::from(is_stale);
            }
            assert!((50..450).contains(&stale_history_count), "{object_kind:?}: {stale_history_count}");
        }
    }
}
