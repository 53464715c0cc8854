//! Relates the reads of a history to the writes to their keys. The result is the same as from [`Data`](crate::data::Data),
//! but the memory grows only with the number of keys.
//!
//! Every time in this module is a position in the history.

use super::ReadEvidence;
use super::faults::Load;
use crate::data::{Access, DataType, NEVER, acknowledged_at, for_each_access};
use crate::hash::{HashMap, HashSet};
use crate::{Operation, Value};

/// What the reads of a history could have revealed.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ReadSummary {
    /// The strongest evidence that a read provides.
    pub(super) evidence: ReadEvidence,
    pub(super) load: Load,
    /// The number of sets with an element that was acknowledged after their last read.
    pub(super) unread_sets: usize,
}

impl ReadSummary {
    /// Summarizes `operations`, which must be in the order of their invocations.
    pub(super) fn new(kind: DataType, initial: &Value, operations: &[Operation<'_>]) -> ReadSummary {
        let mut keys = Keys { kind, initial, by_key: HashMap::default() };
        let early_reads = keys.record_accesses(operations);
        keys.confirm_writes(early_reads, operations);

        let mut evidence = ReadEvidence::BeforeWrites;
        let mut last_response = None;
        for operation in operations.iter().rev() {
            // In a long history, the last few reads decide.
            if evidence == ReadEvidence::AfterWrite && operation.completed_at() < last_response {
                continue;
            }
            let own_evidence = keys.evidence_of(operation);
            evidence = evidence.max(own_evidence);
            if own_evidence != ReadEvidence::BeforeWrites {
                last_response = last_response.max(operation.completed_at());
            }
        }

        let summaries = || keys.by_key.values();
        let load = Load {
            first_write: summaries().filter_map(|key| Some(key.first_write?.invoked_at())).min().unwrap_or(NEVER),
            first_acknowledgment: summaries().map(|key| key.first_known_at).min().unwrap_or(NEVER),
            last_response,
        };
        let is_unread_set = |key: &&Key<'_>| kind == DataType::Set && key.last_acknowledged_at > key.last_read_at;
        ReadSummary { evidence, load, unread_sets: summaries().filter(is_unread_set).count() }
    }
}

/// The summaries of all keys.
struct Keys<'a, 'h> {
    kind: DataType,
    initial: &'a Value,
    by_key: HashMap<&'h Value, Key<'h>>,
}

/// A summary of the accesses to one key.
struct Key<'h> {
    first_write: Option<Operation<'h>>,
    /// The start of the second operation that wrote.
    second_write_at: usize,
    /// The same, without the creates that repeat the first write.
    second_distinct_write_at: usize,
    has_deletes: bool,
    /// The earliest time at which a write was acknowledged or read.
    first_known_at: usize,
    last_acknowledged_at: Option<usize>,
    last_read_at: Option<usize>,
}

/// A value of a register that was read before any write to its key was acknowledged.
struct EarlyRead {
    first_read_at: usize,
    creates: usize,
    other_writes: usize,
}

/// The early reads by key and value.
type EarlyReads<'h> = HashMap<(&'h Value, &'h Value), EarlyRead>;

impl<'h> Keys<'_, 'h> {
    /// Summarizes each key, and returns the reads that may show a write before its acknowledgment does.
    fn record_accesses(&mut self, operations: &[Operation<'h>]) -> EarlyReads<'h> {
        let mut early_reads = EarlyReads::default();
        for operation in operations {
            for_each_access(self.kind, self.initial, operation, |key, access| {
                let summary = self.by_key.entry(key).or_insert(Key::UNUSED);
                match access {
                    Access::Write { value, .. } if is_initial(self.kind, self.initial, value) => {}
                    Access::Write { value, .. } => summary.add_write(*operation, value),
                    Access::Read(value) => {
                        let read_at = operation.completed_at().expect("a successful read has completed");
                        summary.last_read_at = summary.last_read_at.max(Some(read_at));
                        let is_written = !value.is_nil() && value != self.initial;
                        if self.kind == DataType::Register && read_at < summary.first_known_at && is_written {
                            let unread = EarlyRead { first_read_at: NEVER, creates: 0, other_writes: 0 };
                            let read = early_reads.entry((key, value)).or_insert(unread);
                            read.first_read_at = read.first_read_at.min(read_at);
                        }
                    }
                }
            });
        }
        early_reads
    }

    /// A read proves that the only write of its value has taken effect. The creates of a value are one write, unless the
    /// key can be deleted between them.
    fn confirm_writes(&mut self, mut early_reads: EarlyReads<'h>, operations: &[Operation<'h>]) {
        if early_reads.is_empty() {
            return;
        }

        // This avoids hashing the key of nearly every write.
        let early_values: HashSet<&Value> = early_reads.keys().map(|(_, value)| *value).collect();
        for operation in operations.iter().filter(|operation| operation.f() != "read") {
            for_each_access(self.kind, self.initial, operation, |key, access| {
                if let Access::Write { value, .. } = access
                    && early_values.contains(value)
                    && let Some(read) = early_reads.get_mut(&(key, value))
                {
                    if operation.f() == "create" { read.creates += 1 } else { read.other_writes += 1 }
                }
            });
        }

        for ((key, _), read) in early_reads {
            let summary = self.by_key.get_mut(key).expect("the read added its key");
            let creates = if summary.has_deletes { read.creates } else { read.creates.min(1) };
            if creates + read.other_writes == 1 {
                summary.first_known_at = summary.first_known_at.min(read.first_read_at);
            }
        }
    }

    /// Returns the strongest evidence among the reads of `operation`. A conditional write also counts as a read.
    fn evidence_of(&self, operation: &Operation<'h>) -> ReadEvidence {
        let relate =
            |key| self.by_key.get(key).map_or(ReadEvidence::BeforeWrites, |key: &Key<'_>| key.relate(operation));

        let mut evidence =
            if reveals_state(self.kind, operation) { relate(operation.key()) } else { ReadEvidence::BeforeWrites };
        for_each_access(self.kind, self.initial, operation, |key, access| {
            if let Access::Read(_) = access {
                evidence = evidence.max(relate(key));
            }
        });
        evidence
    }
}

impl<'h> Key<'h> {
    const UNUSED: Key<'h> = Key {
        first_write: None,
        second_write_at: NEVER,
        second_distinct_write_at: NEVER,
        has_deletes: false,
        first_known_at: NEVER,
        last_acknowledged_at: None,
        last_read_at: None,
    };

    fn add_write(&mut self, write: Operation<'h>, value: &Value) {
        let acknowledged_at = acknowledged_at(&write);
        self.first_known_at = self.first_known_at.min(acknowledged_at.unwrap_or(NEVER));
        self.last_acknowledged_at = self.last_acknowledged_at.max(acknowledged_at);
        self.has_deletes |= value.is_nil();

        let first = *self.first_write.get_or_insert(write);
        if self.second_distinct_write_at == NEVER && first.invoked_at() != write.invoked_at() {
            self.second_write_at = self.second_write_at.min(write.invoked_at());
            let repeats_create = first.f() == "create" && write.f() == "create" && first.argument() == value;
            if !repeats_create {
                self.second_distinct_write_at = write.invoked_at();
            }
        }
    }

    fn relate(&self, read: &Operation<'_>) -> ReadEvidence {
        let other_write_at = match self.first_write.map_or(NEVER, |write| write.invoked_at()) {
            began_at if began_at != read.invoked_at() => began_at,
            _ if self.has_deletes => self.second_write_at,
            _ => self.second_distinct_write_at,
        };

        if self.first_known_at < read.invoked_at() {
            ReadEvidence::AfterWrite
        } else if Some(other_write_at) < read.completed_at() {
            ReadEvidence::DuringWrite
        } else {
            ReadEvidence::BeforeWrites
        }
    }
}

/// Returns whether a register starts with `value`. A store that ignores a write of that value gives the same reads.
fn is_initial(kind: DataType, initial: &Value, value: &Value) -> bool {
    kind == DataType::Register && !initial.is_nil() && value == initial
}

/// Returns whether the response to a write depends on the earlier writes.
fn reveals_state(kind: DataType, write: &Operation<'_>) -> bool {
    write.response().is_some_and(|response| match kind {
        DataType::Register => matches!(write.f(), "cas" | "claim" | "create" | "delete"),
        DataType::Counter => write.f() != "read" && !response.is_nil() && response != write.argument(),
        DataType::Set | DataType::List => false,
    })
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;
    use crate::History;
    use crate::data::{Data, Object, Read};
    use crate::history::notation::parse_history;
    use crate::history::random::{SplitMix, history_count};

    fn count_unread(data: &Data<'_>) -> usize {
        let is_unread = |object: &&Object<'_>| {
            let last_read = object.reads.iter().map(Read::completed_at).max();
            object.writes.iter().any(|write| write.acknowledged_at > last_read)
        };
        data.objects.values().filter(is_unread).count()
    }

    fn load_on(data: &Data<'_>, operations: &[Operation<'_>]) -> Load {
        let writes = || data.objects.values().flat_map(|object| &object.writes);
        let written_reads =
            reads(data, operations).filter(|(object, read)| relate(read, object) != ReadEvidence::BeforeWrites);
        Load {
            first_write: writes().map(|write| write.began_at).min().unwrap_or(NEVER),
            first_acknowledgment: writes().map(|write| write.known_at).min().unwrap_or(NEVER),
            last_response: written_reads.filter_map(|(_, read)| read.completed_at()).max(),
        }
    }

    /// Returns the successful reads and conditional writes, each with the operations on its key.
    fn reads<'d, 'h>(
        data: &'d Data<'h>,
        operations: &'d [Operation<'h>],
    ) -> impl Iterator<Item = (&'d Object<'h>, &'d Operation<'h>)> {
        let reads =
            data.objects.values().flat_map(|object| object.reads.iter().map(move |read| (object, &read.operation)));
        let conditional_writes = operations.iter().filter(|operation| reveals_state(data.kind, operation));
        reads.chain(conditional_writes.filter_map(|write| Some((data.objects.get(write.key())?, write))))
    }

    fn relate(read: &Operation<'_>, object: &Object<'_>) -> ReadEvidence {
        let first_write = object.writes.iter().find(|write| write.began_at != read.invoked_at());
        if object.writes.iter().any(|write| write.known_at < read.invoked_at()) {
            ReadEvidence::AfterWrite
        } else if first_write.is_some_and(|write| Some(write.began_at) < read.completed_at()) {
            ReadEvidence::DuringWrite
        } else {
            ReadEvidence::BeforeWrites
        }
    }

    /// Generates a few concurrent operations with repeated values on two keys.
    fn random_history(rng: &mut SplitMix) -> History {
        let random_value = |rng: &mut SplitMix| ["nil", "1", "1", "2"][rng.index(4)];
        let mut completions: [Option<String>; 4] = Default::default();
        let mut lines = String::new();

        for _ in 0..rng.below(16) {
            let process = rng.index(completions.len());
            if let Some(completion) = completions[process].take() {
                writeln!(lines, "{process} {completion}").unwrap();
                continue;
            }

            let f = ["read", "read", "read", "write", "create", "create", "delete", "cas", "add", "txn"][rng.index(10)];
            let key = ["x", "x", "x", "y"][rng.index(4)];
            let [first, second] = [random_value(rng), random_value(rng)];
            let argument = match f {
                "cas" => format!("[{first} {second}]"),
                "txn" => format!("[[w {key} {first}] [append {key} 1] [w x 1] [r x {second}]]"),
                _ => first.to_owned(),
            };
            let result = [&argument, &argument, &argument, second, "{refused 1}"][rng.index(5)];
            let kind = ["ok", "ok", "ok", "info", "fail"][rng.index(5)];
            writeln!(lines, "{process} invoke {f} {key}={argument}").unwrap();
            completions[process] = Some(format!("{kind} {f} {key}={result}"));
        }
        parse_history(&lines)
    }

    #[test]
    fn agrees_with_a_scan_of_all_reads_and_writes() {
        for seed in 0..5 * history_count() {
            let mut rng = SplitMix(seed);
            let history = random_history(&mut rng);
            let operations = history.operations().unwrap();
            let initial = if rng.below(4) == 0 { Value::Int(1) } else { Value::Nil };

            for kind in [DataType::Register, DataType::Counter, DataType::Set, DataType::List] {
                let mut data = Data::starting_at(&initial, kind, &operations, u64::MAX);
                for object in data.objects.values_mut() {
                    object.writes.retain(|write| !is_initial(kind, &initial, write.value));
                }
                let evidence = reads(&data, &operations).map(|(object, read)| relate(read, object)).max();
                let expected = ReadSummary {
                    evidence: evidence.unwrap_or(ReadEvidence::BeforeWrites),
                    load: load_on(&data, &operations),
                    unread_sets: if kind == DataType::Set { count_unread(&data) } else { 0 },
                };
                assert_eq!(ReadSummary::new(kind, &initial, &operations), expected, "{kind:?} {history:#?}");
            }
        }
    }
}
