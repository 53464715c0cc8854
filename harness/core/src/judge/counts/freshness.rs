//! Counts stale reads and lost writes in histories of registers, counters and sets.
//!
//! The checkers decide whether a history is legal. These counts show how often clients saw old data, including in
//! systems that allow it. They are lower bounds: an operation counts only if no order of concurrent operations excuses
//! it. All positions are indexes into the history.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::{Operation, Outcome, Value};

use super::{Tally, group_by_key, is_acknowledged};
use crate::plan::case::Case;

/// Explains the count of lost writes to a reader.
pub const LOST_DEFINITION: &str = "The acknowledged writes that no node's final read reflected after all faults had \
    ended. An update is lost if the final value comes from a write that was acknowledged or read before the update began. \
    The count is a lower bound, because a later update hides the loss of an earlier one. Claims of an alias do not count.";

/// Explains the count of unreplicated writes to a reader.
pub const UNREPLICATED_DEFINITION: &str =
    "The acknowledged writes that the final reads found at some nodes, but not at all of them.";

/// Explains the count of stale reads to a reader.
pub const STALE_DEFINITION: &str = "The successful reads that missed a newer write, although that write had been \
    acknowledged or read before they began. For a counter, only acknowledged writes count. The final reads are left out.";

/// The kind of object that a workload reads and writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectKind {
    /// Holds the latest of several unique values.
    Register,
    /// Grows by one with each write.
    Counter,
    /// A set to which clients add elements.
    Set,
}

impl ObjectKind {
    /// Returns the object of a workload, or `None` if this module cannot measure the workload.
    pub fn from_workload(workload: &str) -> Option<ObjectKind> {
        match workload {
            "register" | "retarget" | "crowd" | "registers" | "read-write" | "read-write-cas" => {
                Some(ObjectKind::Register)
            }
            "ping" | "counter" | "counter-retarget" | "increment" => Some(ObjectKind::Counter),
            "set" | "set-rmw" | "siblings" | "add" => Some(ObjectKind::Set),
            _ => None,
        }
    }
}

/// The counts for one history. Writes to a key without a successful final read are not counted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Freshness {
    /// The reads that missed a completed write.
    pub stale_reads: Tally,
    /// The acknowledged writes that no final read reflected.
    pub lost_writes: Tally,
    /// The acknowledged writes that only some final reads reflected.
    pub unreplicated_writes: Tally,
    /// The completions of the stale reads and of the lost writes.
    pub positions: BTreeSet<usize>,
}

/// A successful read.
struct Read<'h> {
    node: Option<&'h str>,
    value: &'h Value,
    invoked_at: usize,
    completed_at: usize,
    is_final: bool,
}

/// The results for one key.
struct KeyResult {
    /// For each read that is not final, its completion and whether it is stale.
    stale_reads: Vec<(usize, bool)>,
    /// For each acknowledged write, its completion and the number of final reads that certainly do not reflect it.
    misses: Vec<(usize, usize)>,
}

/// Counts the anomalies of a run of `case`. Returns `None` if this module cannot measure its workload.
pub fn measure_run(case: &Case, operations: &[Operation<'_>]) -> Option<Freshness> {
    let object_kind = ObjectKind::from_workload(case.workload.name)?;
    Some(measure(object_kind, operations, Duration::from_millis(case.settled_ms())))
}

/// Counts the anomalies. Each node's last successful read of a key from `final_reads_from` on is a final read.
pub fn measure(object_kind: ObjectKind, operations: &[Operation<'_>], final_reads_from: Duration) -> Freshness {
    let mut freshness = Freshness::default();
    for operations in group_by_key(operations) {
        let key = &operations[0].invocation.key;
        let (reads, writes): (Vec<_>, Vec<_>) = operations.iter().partition(|operation| operation.f() == "read");
        let reads: Vec<Read<'_>> = reads.iter().filter_map(|read| Read::new(read, final_reads_from)).collect();
        let mut nodes = BTreeSet::new();
        let final_reads: Vec<&Read<'_>> =
            reads.iter().rev().filter(|read| read.is_final && nodes.insert(read.node)).collect();
        let KeyResult { stale_reads, misses } = match object_kind {
            ObjectKind::Register => measure_register(&writes, &reads, &final_reads),
            ObjectKind::Counter => measure_counter(&writes, &reads, &final_reads),
            ObjectKind::Set => measure_set(&writes, &final_reads),
        };
        freshness.stale_reads.add(key, stale_reads.iter().map(|(_, is_stale)| *is_stale).collect());
        freshness.positions.extend(stale_reads.iter().filter(|(_, is_stale)| *is_stale).map(|(position, _)| position));
        let node_count = final_reads.len();
        if node_count > 0 {
            freshness.lost_writes.add(key, misses.iter().map(|(_, count)| *count == node_count).collect());
            let lost_writes = misses.iter().filter(|(_, count)| *count == node_count);
            freshness.positions.extend(lost_writes.map(|(position, _)| position));
            freshness
                .unreplicated_writes
                .add(key, misses.iter().map(|(_, count)| (1..node_count).contains(count)).collect());
        }
    }
    freshness
}

impl<'h> Read<'h> {
    fn new(operation: &Operation<'h>, final_reads_from: Duration) -> Option<Read<'h>> {
        let Outcome::Ok(value) = operation.outcome() else { return None };
        Some(Read {
            node: operation.invocation.node.as_deref(),
            value,
            invoked_at: operation.invoked_at,
            completed_at: operation.completed_at?,
            is_final: operation.invocation.time >= final_reads_from,
        })
    }
}

/// A value that may have been written to a register. The retries of a link's creation are one version.
struct Version {
    invoked_at: usize,
    acknowledged_at: Option<usize>,
    /// The position of the first acknowledgment or read. Any write that begins later is newer.
    known_from: usize,
}

fn measure_register(writes: &[Operation<'_>], reads: &[Read<'_>], final_reads: &[&Read<'_>]) -> KeyResult {
    let mut versions: BTreeMap<&Value, Version> = BTreeMap::new();
    for write in writes.iter().filter(|write| is_acknowledged(write) || write.outcome() == Outcome::Info) {
        let argument = &write.invocation.value;
        let value = argument.as_list().filter(|_| write.f() == "cas").and_then(<[Value]>::last).unwrap_or(argument);
        let unknown_version = Version { invoked_at: write.invoked_at, acknowledged_at: None, known_from: usize::MAX };
        let version = versions.entry(value).or_insert(unknown_version);
        version.acknowledged_at = version.acknowledged_at.or(acknowledged_at(write));
        version.known_from = version.acknowledged_at.unwrap_or(usize::MAX);
    }
    for read in reads {
        versions.entry(read.value).and_modify(|version| version.known_from = version.known_from.min(read.completed_at));
    }
    // Every write is newer than nil. An unwritten value is a different anomaly, which the checkers report.
    let outdated_from = |read: &Read<'_>| match versions.get(read.value) {
        Some(version) => version.known_from,
        None if read.value.is_nil() => 0,
        None => usize::MAX,
    };
    let latest_write = RunningMax::new(versions.values().map(|version| (version.known_from, version.invoked_at)));
    let is_stale = |read: &Read<'_>| latest_write.before(read.invoked_at) >= Some(outdated_from(read));
    let count_misses = |version: &Version| {
        let position = version.acknowledged_at?;
        let is_missed_by = |read: &Read<'_>| position < read.invoked_at && version.invoked_at >= outdated_from(read);
        Some((position, final_reads.iter().filter(|read| is_missed_by(read)).count()))
    };
    KeyResult {
        stale_reads: reads
            .iter()
            .filter(|read| !read.is_final)
            .map(|read| (read.completed_at, is_stale(read)))
            .collect(),
        misses: versions.values().filter_map(count_misses).collect(),
    }
}

fn measure_counter(writes: &[Operation<'_>], reads: &[Read<'_>], final_reads: &[&Read<'_>]) -> KeyResult {
    let count_of = |read: &Read<'_>| read.value.as_int().and_then(|count| usize::try_from(count).ok()).unwrap_or(0);
    let increments = writes.iter().filter(|write| !matches!(write.f(), "create" | "write"));
    let mut positions: Vec<usize> = increments.filter_map(acknowledged_at).collect();
    positions.sort_unstable();
    let acknowledged_counts = || positions.iter().copied().zip(1..);
    let known_count = RunningMax::new(acknowledged_counts());
    let is_stale = |read: &Read<'_>| known_count.before(read.invoked_at) > Some(count_of(read));
    let count_misses = |(position, count)| {
        (position, final_reads.iter().filter(|read| read.invoked_at > position && count_of(read) < count).count())
    };
    KeyResult {
        stale_reads: reads
            .iter()
            .filter(|read| !read.is_final)
            .map(|read| (read.completed_at, is_stale(read)))
            .collect(),
        misses: acknowledged_counts().map(count_misses).collect(),
    }
}

fn measure_set(writes: &[Operation<'_>], final_reads: &[&Read<'_>]) -> KeyResult {
    let final_sets: Vec<(usize, BTreeSet<&Value>)> = final_reads
        .iter()
        .map(|read| (read.invoked_at, read.value.as_list().into_iter().flatten().collect()))
        .collect();
    let count_misses = |add: &Operation<'_>| {
        let position = acknowledged_at(add)?;
        let misses =
            final_sets.iter().filter(|(read_at, set)| position < *read_at && !set.contains(&add.invocation.value));
        Some((position, misses.count()))
    };
    let adds = writes.iter().filter(|write| write.f() != "create");
    KeyResult { stale_reads: Vec::new(), misses: adds.filter_map(count_misses).collect() }
}

fn acknowledged_at(write: &Operation<'_>) -> Option<usize> {
    write.completed_at.filter(|_| is_acknowledged(write))
}

/// Pairs of a position and the largest number up to that position.
struct RunningMax(Vec<(usize, usize)>);

impl RunningMax {
    fn new(entries: impl Iterator<Item = (usize, usize)>) -> RunningMax {
        let mut entries: Vec<(usize, usize)> = entries.collect();
        entries.sort_unstable();
        let mut max = 0;
        for (_, number) in &mut entries {
            max = max.max(*number);
            *number = max;
        }
        RunningMax(entries)
    }

    fn before(&self, position: usize) -> Option<usize> {
        let count = self.0.partition_point(|(entry_position, _)| *entry_position < position);
        self.0[..count].last().map(|(_, max)| *max)
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::linearizable::Linearizable;
    use netsplit_checker::models::RegisterSpec;
    use netsplit_checker::objects::counter::Counter;
    use netsplit_checker::{Actor, Checker, Event, History, Kind};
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

    /// Returns the numbers of stale reads, lost writes and unreplicated writes. The last two operations are the final
    /// reads, each at its own node.
    fn counts(object_kind: ObjectKind, operations: &[(&'static str, i64)]) -> [u64; 3] {
        let mut history = sequential_history(operations);
        history.events.iter_mut().for_each(|event| event.node = Some(format!("n{}", event.index / 2).into()));
        let final_reads_from = history.events[history.events.len() - 4].time;
        let freshness = measure(object_kind, &history.operations().unwrap(), final_reads_from);
        [freshness.stale_reads, freshness.lost_writes, freshness.unreplicated_writes].map(|tally| tally.ratio.hits)
    }

    #[test]
    fn a_write_is_lost_only_if_no_final_read_reflects_it() {
        let register =
            |a, b| counts(ObjectKind::Register, &[("write", 1), ("write", 2), ("write", 3), ("read", a), ("read", b)]);
        assert_eq!([register(3, 3), register(1, 3), register(1, 0)], [[0, 0, 0], [0, 0, 2], [0, 2, 1]]);
        let counter =
            |a, b| counts(ObjectKind::Counter, &[("add", 0), ("add", 0), ("add", 0), ("read", a), ("read", b)]);
        assert_eq!([counter(3, 3), counter(2, 3), counter(1, 2)], [[0, 0, 0], [0, 0, 1], [0, 1, 1]]);
    }

    #[test]
    fn creating_or_updating_a_link_is_not_a_click() {
        let operations = [("create", 7), ("increment", 0), ("write", 8), ("read", 1), ("read", 1), ("read", 1)];
        assert_eq!(counts(ObjectKind::Counter, &operations), [0, 0, 0]);
    }

    #[test]
    fn a_read_is_stale_if_an_earlier_read_saw_a_newer_unacknowledged_write() {
        let stale_count = |first_read| {
            let mut events =
                vec![(0, Kind::Invoke, "write", 1), (0, Kind::Ok, "write", 1), (0, Kind::Invoke, "write", 2)];
            events.extend(
                [first_read, 1]
                    .into_iter()
                    .flat_map(|value| [(1, Kind::Invoke, "read", 0), (1, Kind::Ok, "read", value)]),
            );
            let history = history_from_events(&events);
            measure(ObjectKind::Register, &history.operations().unwrap(), Duration::MAX).stale_reads.ratio.hits
        };
        assert_eq!([stale_count(1), stale_count(2)], [0, 1]);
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
                let freshness = measure(object_kind, &history.operations().unwrap(), Duration::MAX);
                let is_stale = freshness.stale_reads.ratio.hits > 0;
                assert!(!is_stale || checker.check(&history).is_invalid(), "{object_kind:?}, seed {seed}");
                let lost_writes = measure(object_kind, &history.operations().unwrap(), Duration::ZERO).lost_writes;
                assert!(is_stale || lost_writes.ratio.hits == 0, "{object_kind:?}, seed {seed}");
                stale_history_count += u32::from(is_stale);
            }
            assert!((50..450).contains(&stale_history_count), "{object_kind:?}: {stale_history_count}");
        }
    }
}
