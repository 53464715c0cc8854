//! Checks eventual consistency. Reads invoked after the quiet period must agree on each key, must return a value that
//! some write explains, and must not lose acknowledged writes.
//!
//! Updates made on different nodes may be resolved in any order, regardless of real time. However, a node that serves
//! requests from its own replica knows the updates that it has acknowledged, so its later update must replace its
//! earlier update everywhere. This is the monotonic writes guarantee, with the node as the session (Terry et al.,
//! "Session Guarantees for Weakly Consistent Replicated Data", PDIS 1994). Also, a delete cannot remove a value that
//! was written after the delete completed.

use std::collections::BTreeMap;

use crate::collect_map::CollectMap;
use crate::data::DataType;
use crate::finding::replicas::ReplicaAnomaly;
use crate::models::RegisterSpec;
use crate::registers::access::{Access, decode_accesses};
use crate::{Checker, Evidence, History, Linearizable, Value, Verdict};

/// The maximum number of impossible responses that are reported.
const MAX_REPORTED_RESPONSES: usize = 8;

/// A checker for eventual consistency of registers.
#[derive(Clone, Debug, Default)]
pub struct Eventual {
    /// The initial value of every key.
    pub initial: Value,
    /// The history index at which the quiet period ended. Reads from this index on must agree.
    pub settled_from: u64,
    /// Whether an acknowledged value may disappear on its own, like a process that dies with its node. If so, a missing
    /// value is not reported as lost.
    pub ephemeral: bool,
}

impl Checker for Eventual {
    fn name(&self) -> &'static str {
        "eventual"
    }

    fn data_type(&self) -> Option<DataType> {
        (!self.ephemeral && self.initial.is_nil()).then_some(DataType::Register)
    }

    fn check(&self, history: &History) -> Verdict {
        let accesses = try_verdict!(decode_accesses(history, &self.initial));
        let accesses_by_key = accesses.iter().map(|access| (access.key, access)).collect_groups();
        let mut first_reads: BTreeMap<&Value, (u64, &Value)> = BTreeMap::new();
        let mut late_writes: BTreeMap<&Value, bool> = BTreeMap::new();
        let mut violations = self.find_impossible_responses(&accesses);
        for read in accesses.iter().filter(|access| access.index >= self.settled_from) {
            let Some(observed_value) = read.observed_value() else { continue };
            let (first_index, first_value) = *first_reads.entry(read.key).or_insert((read.index, observed_value));
            let read_index = read.index;
            if first_value != observed_value {
                let is_late = || self.has_late_write(history, &accesses_by_key[read.key]);
                if *late_writes.entry(read.key).or_insert_with(is_late) {
                    continue;
                }

                let find_write = |value| find_acknowledged_write(&accesses, read.key, value);
                // The search scans the whole history, so it is limited to the first violations.
                let writes = (violations.len() < MAX_REPORTED_RESPONSES)
                    .then(|| Some([find_write(first_value)?, find_write(observed_value)?]))
                    .flatten();
                let reads = [(first_index, first_value.clone()), (read_index, observed_value.clone())];
                let anomaly = ReplicaAnomaly::Diverged { reads, writes };
                let describe_read = |index, value| (index, format!("started after the settle time and read {value}"));
                violations.push(build_evidence(
                    "divergence",
                    anomaly,
                    &[describe_read(first_index, first_value), describe_read(read_index, observed_value)],
                    read.key,
                ));
            } else if first_index == read_index {
                violations.extend(self.check_final_value(&accesses_by_key[read.key], read, observed_value));
            }
        }
        let pass = Verdict::vacuous_if(first_reads.is_empty(), "nothing was read after the settle time");
        Verdict::from_violations(violations, None, || pass)
    }
}

/// Returns the index of the only write of `value` to `key`, if that write was acknowledged.
fn find_acknowledged_write(accesses: &[Access<'_>], key: &Value, value: &Value) -> Option<u64> {
    let mut writes = accesses.iter().filter(|access| access.key == key && access.written_value() == Some(value));
    let write = writes.next().filter(|write| !write.is_pending() && !value.is_nil())?;
    writes.next().is_none().then_some(write.index)
}

impl Eventual {
    /// Returns whether an unfinished write explains why the final reads of a key differ. Such a write may take effect
    /// between two reads, even on a single copy of the data.
    fn has_late_write(&self, history: &History, accesses: &[&Access<'_>]) -> bool {
        let is_unfinished =
            |write: &Access<'_>| write.is_pending() || write.completion_index >= Some(self.settled_from);
        if !accesses.iter().any(|access| access.written_value().is_some() && is_unfinished(access)) {
            return false;
        }

        let key_history = history.events().filter(|event| event.key == accesses[0].key).collect();
        Linearizable::new(RegisterSpec::new(self.initial.clone())).check(&key_history) == Verdict::VALID
    }

    /// Finds responses that no order of updates can explain, regardless of the quiet period. A replica may be stale,
    /// but it must not return a value whose write has not been invoked, or refuse a request without cause.
    fn find_impossible_responses(&self, accesses: &[Access<'_>]) -> Vec<Evidence> {
        let mut first_writes: BTreeMap<(&Value, &Value), u64> = BTreeMap::new();
        for write in accesses {
            if let Some(written_value) = write.written_value() {
                first_writes.entry((write.key, written_value)).or_insert(write.index);
            }
        }
        let check_access = |access: &Access<'_>| {
            let (observed_value, index) = (access.observed_value()?, access.index);
            if access.is_bogus_refusal() {
                let steps = [(index, format!("was refused and reported the current value {observed_value}"))];
                let anomaly = ReplicaAnomaly::WronglyRejected { write: index, current: observed_value.clone() };
                return Some(build_evidence("bogus-refusal", anomaly, &steps, access.key));
            }
            let write_was_invoked = || {
                first_writes
                    .get(&(access.key, observed_value))
                    .is_some_and(|write| Some(*write) < access.completion_index)
            };
            if index >= self.settled_from
                || observed_value.is_nil()
                || *observed_value == self.initial
                || write_was_invoked()
            {
                return None;
            }
            let anomaly = ReplicaAnomaly::NeverWritten { read: index, value: observed_value.clone() };
            Some(build_evidence("thin-air-read", anomaly, &[(index, format!("read {observed_value}"))], access.key))
        };
        accesses.iter().filter_map(check_access).take(MAX_REPORTED_RESPONSES).collect()
    }

    /// Returns a finding if `observed_value` cannot be the final value of the key of `read`, given the accesses to that
    /// key.
    fn check_final_value(
        &self,
        accesses: &[&Access<'_>],
        read: &Access<'_>,
        observed_value: &Value,
    ) -> Option<Evidence> {
        let key_accesses = || accesses.iter().copied().filter(|access| Some(access.index) < read.completion_index);
        let updates =
            || key_accesses().filter(|access| access.written_value().is_some() && access.returned_before(read.index));
        let writers: Vec<&Access<'_>> =
            key_accesses().filter(|access| access.written_value() == Some(observed_value)).collect();
        let read_step = (read.index, format!("started after the settle time and read {observed_value}"));
        let index_and_value = |write: &Access<'_>| (write.index, write.written_value().cloned().unwrap_or_default());
        if *observed_value == self.initial {
            if self.ephemeral {
                return None;
            }
            // A delete that completed before the write was invoked cannot have removed the value.
            let survives_deletes =
                |write: &Access<'_>| writers.iter().all(|deletion| deletion.returned_before(write.index));
            let lost_write =
                updates().find(|update| update.written_value() != Some(observed_value) && survives_deletes(update))?;
            let anomaly =
                ReplicaAnomaly::Lost { write: index_and_value(lost_write), read: (read.index, observed_value.clone()) };
            return Some(build_evidence("lost", anomaly, &[describe_write(lost_write), read_step], read.key));
        }
        if writers.is_empty() {
            let anomaly = ReplicaAnomaly::NeverWritten { read: read.index, value: observed_value.clone() };
            return Some(build_evidence("thin-air-read", anomaly, &[read_step], read.key));
        }
        let find_replacement = |write: &Access<'_>| {
            updates().find(|update| {
                write.returned_before(update.index)
                    && update.node.is_some()
                    && update.node == write.node
                    && update.written_value() != Some(observed_value)
            })
        };
        let overwrites: Option<Vec<&Access<'_>>> = writers.iter().map(|write| find_replacement(write)).collect();
        let (old_write, new_write) = (*writers.first()?, *overwrites?.first()?);
        let anomaly = ReplicaAnomaly::Overwritten {
            old: index_and_value(old_write),
            new: index_and_value(new_write),
            read: read.index,
        };
        Some(build_evidence(
            "overwritten",
            anomaly,
            &[describe_write(old_write), describe_write(new_write), read_step],
            read.key,
        ))
    }
}

/// Returns the index of a write and its description for the evidence.
fn describe_write(write: &Access<'_>) -> (u64, String) {
    let node_suffix = write.node.map_or_else(String::new, |node| format!(" at {node}"));
    let value = write.written_value().map_or_else(|| "nothing".to_owned(), ToString::to_string);
    let status = if write.is_pending() { "was not acknowledged" } else { "was acknowledged" };
    (write.index, format!("wrote {value}{node_suffix} and {status}"))
}

/// Builds a finding. `op_descriptions` lists each operation's index and description in explanation order, with the
/// culprit last.
fn build_evidence(
    anomaly_name: &str,
    anomaly: ReplicaAnomaly,
    op_descriptions: &[(u64, String)],
    key: &Value,
) -> Evidence {
    let operations = op_descriptions.iter().map(|(index, _)| *index);
    let steps = op_descriptions.iter().map(|(index, description)| format!("#{index} {description}")).collect();
    let evidence = Evidence { steps, ..Evidence::new(anomaly_name, key, operations).sorted() };
    evidence.with_anomaly(anomaly)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{check_and_summarize, parse_history};

    const WRITES: &str = "1 invoke write 1\n1 ok write 1\n1 invoke write 2\n1 ok write 2\n2 invoke read\n2 ok read 1\n";

    fn check(lines: &str) -> String {
        check_and_summarize(&Eventual { settled_from: 6, ..Eventual::default() }, lines)
    }

    #[test]
    fn an_ephemeral_value_may_disappear() {
        let history = parse_history("1 invoke write 1\n1 ok write 1\n2 invoke read\n2 ok read nil");
        let anomaly_for =
            |ephemeral| match (Eventual { settled_from: 2, ephemeral, ..Eventual::default() }).check(&history) {
                Verdict::Invalid(evidence) => evidence[0].anomaly.clone(),
                other => format!("{other:?}"),
            };
        assert_eq!(anomaly_for(false), "lost");
        assert_eq!(anomaly_for(true), format!("{:?}", Verdict::VALID));
    }

    #[test]
    fn all_nodes_agree_on_a_written_value_after_the_quiet_period() {
        assert_eq!(check(&format!("{WRITES}2@a invoke read\n2@a ok read 2\n3@b invoke read\n3@b ok read 2")), "valid");
        assert_eq!(
            check(&format!("{WRITES}2@a invoke read\n2@a ok read 2\n3@b invoke read\n3@b ok read 1")),
            "divergence"
        );
        assert_eq!(check(&format!("{WRITES}2@a invoke read\n2@a ok read 7")), "thin-air-read");
        assert_eq!(check(WRITES), "vacuous");
    }

    #[test]
    fn only_a_delete_that_may_have_seen_a_write_can_remove_it() {
        let eventual = Eventual { settled_from: 4, ..Eventual::default() };
        let final_read = "3@c invoke read\n3@c ok read nil";
        let check_after = |lines: &str| check_and_summarize(&eventual, &format!("{lines}\n{final_read}"));
        let (write, delete) = ("1@a invoke write 1\n1@a ok write 1", "2@b invoke delete\n2@b ok delete");
        assert_eq!(check_after(&format!("{write}\n{delete}")), "valid");
        assert_eq!(check_after(&format!("{delete}\n{write}")), "lost");
        assert_eq!(check_after("1@a invoke write 1\n1@a info write 1\n2@b invoke read\n2@b ok read nil"), "valid");
        assert_eq!(check_after("1@a invoke write 1\n1@a ok write 1\n2@b invoke read\n2@b ok read 1"), "lost");
    }

    #[test]
    fn an_overwrite_must_win_only_on_the_same_node() {
        let eventual = Eventual { settled_from: 4, ..Eventual::default() };
        let check = |second_update: &str| {
            let final_read = "3@c invoke read\n3@c ok read 1";
            check_and_summarize(
                &eventual,
                &format!("1@a invoke write 1\n1@a ok write 1\n{second_update}\n{final_read}"),
            )
        };
        assert_eq!(check("2@a invoke write 2\n2@a ok write 2"), "overwritten");
        assert_eq!(check("2@a invoke delete\n2@a ok delete"), "overwritten");
        assert_eq!(check("2@b invoke write 2\n2@b ok write 2"), "valid");
        assert_eq!(check("2@a invoke write 2\n2@a info write 2"), "valid");
    }

    #[test]
    fn allows_stale_reads_but_rejects_unwritten_values_and_bogus_refusals() {
        let eventual = Eventual { settled_from: 6, ..Eventual::default() };
        let final_read = "3@c invoke read\n3@c ok read 1";
        let check_with = |request: &str, response: &str| {
            let write = "1@a invoke write 1\n1@a ok write 1";
            check_and_summarize(
                &eventual,
                &format!(
                    "{write}\n2@b invoke {request}\n2@b ok {response}\n4@b invoke read\n4@b ok read nil\n{final_read}"
                ),
            )
        };
        assert_eq!(check_with("read", "read nil"), "valid");
        assert_eq!(check_with("read", "read 7"), "thin-air-read");
        assert_eq!(check_with("claim 2", "claim {refused 1}"), "valid");
        assert_eq!(check_with("claim 2", "claim {refused 7}"), "thin-air-read");
        assert_eq!(check_with("claim 2", "claim {refused nil}"), "bogus-refusal");
    }

    #[test]
    fn a_read_is_checked_only_against_writes_that_may_precede_it() {
        let eventual = Eventual { settled_from: 2, ..Eventual::default() };
        let check =
            |lines: &str| check_and_summarize(&eventual, &format!("1@a invoke write 1\n1@a ok write 1\n{lines}"));
        let read = "3@c invoke read\n3@c ok read 1\n";
        assert_eq!(
            check(&format!("{read}2@a invoke write 2\n2@a ok write 2")),
            "valid",
            "the value was overwritten later"
        );
        let concurrent_write = "3@c invoke read\n2@a invoke write 2\n2@a ok write 2\n3@c ok read 1";
        assert_eq!(check(concurrent_write), "valid", "the value was overwritten concurrently");
        assert_eq!(check("3@c invoke read\n3@c ok read 2\n2@a invoke write 2\n2@a ok write 2"), "thin-air-read");
    }
}
