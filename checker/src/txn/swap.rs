//! Checks the swap workload, in which pairs of objects exchange their values. Every snapshot must contain the same
//! values, each exactly once. This is like the bank workload, but with distinguishable values.
//!
//! A snapshot that has one value twice and lacks another saw half of a swap. If a later snapshot is consistent again,
//! only the read was not atomic. That is a fractured read (Bailis et al., "Scalable Atomic Visibility with RAMP
//! Transactions", SIGMOD 2014). If no later snapshot is consistent, the swap itself was only half applied.

use std::collections::BTreeMap;

use crate::finding::data::SnapshotAnomaly;
use crate::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};

/// Checks that swaps are atomic. `create` takes a unique value, `swap` takes the names of two objects, and `read`
/// returns a map from object to value. Each key is an independent group of objects.
#[derive(Clone, Copy, Debug, Default)]
pub struct Swaps;

/// The operations on one group of objects.
#[derive(Default)]
struct ObjectGroup<'h> {
    /// Maps each value to the operation that created it.
    creations: BTreeMap<&'h Value, Operation<'h>>,
    swaps: Vec<Operation<'h>>,
    snapshots: Vec<(Operation<'h>, &'h BTreeMap<Value, Value>)>,
}

/// The groups by key, and the parse error of the first malformed snapshot, if any.
type Groups<'h> = (BTreeMap<&'h Value, ObjectGroup<'h>>, Option<String>);

/// Groups the operations by key. Returns an error if the set of existing values cannot be determined.
fn group_operations(history: &History) -> Result<Groups<'_>, String> {
    let (mut groups, mut parse_error) = (BTreeMap::<&Value, ObjectGroup<'_>>::new(), None);
    for operation in history.operations().map_err(|error| error.to_string())? {
        if operation.outcome() == Outcome::Fail {
            continue;
        }
        let group = groups.entry(operation.key()).or_default();
        let index = operation.index();
        match (operation.f(), operation.outcome()) {
            ("create", _) => {
                if group.creations.insert(operation.argument(), operation).is_some() {
                    return Err(format!("#{index} created a duplicate value; created values must be unique"));
                }
            }
            ("swap", _) => group.swaps.push(operation),
            ("read", Outcome::Ok(response)) => match response.as_map() {
                Some(snapshot) => group.snapshots.push((operation, snapshot)),
                None => drop(parse_error.get_or_insert_with(|| format!("#{index}: {response} is not a map of values"))),
            },
            ("read", _) => {}
            (other, _) => return Err(format!("#{index}: unknown operation `{other}`; expected create, swap or read")),
        }
    }
    Ok((groups, parse_error))
}

/// The way in which a snapshot differs from the set of created values.
enum SnapshotDefect<'h> {
    /// The snapshot contains a value that had not been created.
    Unexpected(&'h Value),
    /// The snapshot contains a value more than once, or lacks a value whose creation was acknowledged before the read.
    Torn { duplicate: Option<&'h Value>, missing: Option<&'h Value> },
}

impl<'h> ObjectGroup<'h> {
    fn find_defect(&self, read: &Operation<'h>, snapshot: &'h BTreeMap<Value, Value>) -> Option<SnapshotDefect<'h>> {
        let mut value_counts: BTreeMap<&Value, usize> = BTreeMap::new();
        for value in snapshot.values().filter(|value| !value.is_nil()) {
            *value_counts.entry(value).or_default() += 1;
        }
        let is_unexpected = |value: &&&Value| {
            self.creations.get(**value).is_none_or(|create| Some(create.invoked_at()) > read.completed_at())
        };
        if let Some(unexpected_value) = value_counts.keys().find(is_unexpected) {
            return Some(SnapshotDefect::Unexpected(unexpected_value));
        }
        let duplicate = value_counts.iter().find(|(_, count)| **count > 1).map(|(value, _)| *value);
        // A value may be absent if its creation was indeterminate or concurrent with the read.
        let mut required_values =
            self.creations.iter().filter(|(_, create)| create.precedes(read)).map(|(value, _)| *value);
        let missing = required_values.find(|value| !value_counts.contains_key(value));
        (duplicate.is_some() || missing.is_some()).then_some(SnapshotDefect::Torn { duplicate, missing })
    }

    /// Returns a finding for the first snapshot with each kind of anomaly.
    fn find_anomalies(&self, key: &Value) -> Vec<Evidence> {
        let checked_snapshots: Vec<_> =
            self.snapshots.iter().map(|(read, snapshot)| (read, *snapshot, self.find_defect(read, snapshot))).collect();
        let mut violations: Vec<Evidence> = Vec::new();
        for (read, snapshot, defect) in &checked_snapshots {
            let Some(defect) = defect else { continue };
            let next_consistent = checked_snapshots
                .iter()
                .find(|(later, _, defect)| defect.is_none() && later.invoked_at() > read.invoked_at());
            let anomaly = match (defect, next_consistent) {
                (SnapshotDefect::Unexpected(_), _) => "unexpected-value",
                (SnapshotDefect::Torn { .. }, Some(_)) => "fractured-read",
                (SnapshotDefect::Torn { .. }, None) => "torn-swap",
            };
            if violations.iter().all(|evidence| evidence.anomaly != anomaly) {
                let previous_consistent = checked_snapshots
                    .iter()
                    .rev()
                    .find(|(earlier, _, defect)| defect.is_none() && earlier.completed_at() < Some(read.invoked_at()));
                let neighbors =
                    (previous_consistent.map(|(earlier, ..)| *earlier), next_consistent.map(|(later, ..)| *later));
                violations.push(self.build_evidence(anomaly, key, read, snapshot, defect, neighbors));
            }
        }
        violations
    }

    fn build_evidence(
        &self,
        anomaly_name: &str,
        key: &Value,
        read: &Operation<'h>,
        snapshot: &BTreeMap<Value, Value>,
        defect: &SnapshotDefect<'h>,
        (previous_consistent, next_consistent): (Option<&Operation<'h>>, Option<&Operation<'h>>),
    ) -> Evidence {
        let index = read.index();
        let (mut problems, mut operations, mut steps, mut suspect_swap) = (Vec::new(), vec![index], Vec::new(), None);
        let (mut repeated_value, mut related_swaps) = (None, Vec::new());
        match defect {
            SnapshotDefect::Unexpected(value) => problems.push(format!("{value}, which was never created")),
            SnapshotDefect::Torn { duplicate, missing } => {
                if let Some(duplicate) = duplicate {
                    let holders: Vec<&Value> =
                        snapshot.iter().filter(|(_, value)| value == duplicate).map(|(object, _)| object).collect();
                    let names: Vec<String> = holders.iter().map(ToString::to_string).collect();
                    problems.push(format!("{duplicate} in {}", names.join(" and in ")));
                    repeated_value = Some(((*duplicate).clone(), holders.iter().copied().cloned().collect()));
                    let recent_swaps: Vec<_> = self.recent_swaps(read, previous_consistent).collect();
                    let holds_duplicate = |object: &Value| holders.contains(&object);
                    suspect_swap =
                        recent_swaps.iter().copied().find(|swap| swapped_objects(swap).iter().all(holds_duplicate));
                    let involved_swaps = recent_swaps
                        .iter()
                        .filter(|swap| suspect_swap.is_none() && swapped_objects(swap).iter().any(holds_duplicate));
                    related_swaps.extend(involved_swaps.map(|swap| swap.index()));
                    if let Some(swap) = suspect_swap {
                        operations.push(swap.index());
                        steps.push(describe_swap(swap));
                    }
                }
                if let Some(missing) = missing {
                    problems.push(format!("no copy of {missing}"));
                    let create = &self.creations[missing];
                    operations.push(create.index());
                    steps.insert(0, format!("#{} created {missing}", create.index()));
                }
            }
        }
        steps.push(format!("#{index} contains {}", problems.join(", and ")));
        if let Some(next_consistent) = next_consistent {
            operations.push(next_consistent.index());
            steps.push(describe_recovery(read, suspect_swap, next_consistent));
        } else if anomaly_name == "torn-swap" {
            steps.push(self.describe_unrepaired_swap(read).to_owned());
        }
        let anomaly = match *defect {
            SnapshotDefect::Unexpected(value) => SnapshotAnomaly::Unexpected { read: index, value: value.clone() },
            SnapshotDefect::Torn { missing, .. } => SnapshotAnomaly::Torn {
                read: index,
                repeated_value,
                missing_value: missing.map(|value| (value.clone(), self.creations[value].index())),
                swap: suspect_swap.map(|swap| (swap.index(), swap.is_ok())),
                related_swaps,
                later_consistent_read: next_consistent.map(Operation::index),
            },
        };
        let evidence =
            Evidence { steps, culprit: Some(index), ..Evidence::new(anomaly_name, key, operations).sorted() };
        evidence.with_anomaly(anomaly)
    }

    /// Describes what is known about the other half of a swap when no later snapshot is consistent.
    fn describe_unrepaired_swap(&self, read: &Operation<'h>) -> &'static str {
        let is_last = self.snapshots.iter().all(|(other, _)| Some(other.invoked_at()) <= read.completed_at());
        if is_last {
            "there is no later snapshot to show whether the swap was ever completed"
        } else {
            "no later snapshot is consistent, so the swap was applied to only one side"
        }
    }

    /// Returns the swaps that `read` may have seen and that the last consistent snapshot may not have seen.
    fn recent_swaps(
        &self,
        read: &Operation<'h>,
        last_consistent_read: Option<&Operation<'h>>,
    ) -> impl Iterator<Item = &Operation<'h>> {
        let (window_start, window_end) = (last_consistent_read.map(Operation::invoked_at), read.completed_at());
        self.swaps.iter().filter(move |swap| {
            let is_indeterminate = !swap.is_ok();
            Some(swap.invoked_at()) < window_end && (is_indeterminate || swap.completed_at() > window_start)
        })
    }
}

/// Returns the names of the objects that a swap exchanges.
fn swapped_objects<'h>(swap: &Operation<'h>) -> &'h [Value] {
    swap.argument().as_list().unwrap_or_default()
}

/// Describes what the consistent snapshot `next_consistent` implies about the earlier inconsistent `read`.
fn describe_recovery(
    read: &Operation<'_>,
    suspect_swap: Option<&Operation<'_>>,
    next_consistent: &Operation<'_>,
) -> String {
    let index = read.index();
    let completed_before_read = |swap: &Operation<'_>| swap.completed_at().is_some_and(|end| end < read.invoked_at());
    let conclusion = match suspect_swap {
        Some(swap) if completed_before_read(swap) => {
            format!("half of the swap was missing in #{index}, although the swap had been acknowledged")
        }
        _ => format!("#{index} was read while a swap was half done"),
    };
    format!("#{} contains every value exactly once again, so {conclusion}", next_consistent.index())
}

fn describe_swap(swap: &Operation<'_>) -> String {
    let names: Vec<String> = swapped_objects(swap).iter().map(ToString::to_string).collect();
    let outcome = if swap.is_ok() { "was acknowledged" } else { "was not acknowledged" };
    format!("#{} swapped {} and {outcome}", swap.index(), names.join(" with "))
}

impl Checker for Swaps {
    fn name(&self) -> &'static str {
        "swaps"
    }

    fn check(&self, history: &History) -> Verdict {
        let (groups, parse_error) = try_verdict!(group_operations(history).map_err(Verdict::undecided));
        let anomalies: Vec<Evidence> = groups.iter().flat_map(|(key, group)| group.find_anomalies(key)).collect();
        // A snapshot that completed before the first swap began could not have seen half of a swap.
        let was_exercised = |group: &ObjectGroup<'_>| {
            let first_swap_at = group.swaps.first().map(Operation::invoked_at);
            first_swap_at.is_some_and(|first_swap_at| {
                group.snapshots.iter().any(|(read, _)| read.completed_at() > Some(first_swap_at))
            })
        };
        let pass = Verdict::vacuous_if(!groups.values().any(was_exercised), "no snapshot was read after a swap");
        Verdict::from_violations(anomalies, parse_error, || pass)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    const CREATE_X_AND_Y: &str = "0 invoke create x\n0 ok create x\n0 invoke create y\n0 ok create y\n";
    const SWAP_A_AND_B: &str = "0 invoke swap [a b]\n0 ok swap [a b]\n";

    fn check(lines: &str) -> String {
        check_and_summarize(&Swaps, &format!("{CREATE_X_AND_Y}{lines}"))
    }

    fn read_returning(snapshot: &str) -> String {
        format!("1 invoke read\n1 ok read {snapshot}\n")
    }

    #[test]
    fn every_snapshot_must_contain_each_value_once() {
        assert_eq!(check(&format!("{SWAP_A_AND_B}{}", read_returning("{a y b x}"))), "valid");
        assert_eq!(
            check(&format!("{SWAP_A_AND_B}{}", read_returning("{a x b y}"))),
            "valid",
            "the checker does not verify which swaps took effect"
        );
        assert_eq!(check(&format!("{SWAP_A_AND_B}{}", read_returning("{a y b y}"))), "torn-swap");
        assert_eq!(check(&format!("{SWAP_A_AND_B}{}", read_returning("{a y b nil}"))), "torn-swap");
        assert_eq!(check(&format!("{SWAP_A_AND_B}{}", read_returning("{a y b z}"))), "unexpected-value");
    }

    #[test]
    fn rejects_a_value_read_before_its_creation_begins() {
        let create_z = "2 invoke create z\n2 ok create z\n";
        assert_eq!(check(&format!("{SWAP_A_AND_B}{}{create_z}", read_returning("{a y b x c z}"))), "unexpected-value");
        assert_eq!(check(&format!("{SWAP_A_AND_B}{create_z}{}", read_returning("{a y b x c z}"))), "valid");
    }

    #[test]
    fn a_snapshot_between_the_halves_of_a_swap_is_a_fractured_read() {
        assert_eq!(
            check(&format!("{SWAP_A_AND_B}{}{}", read_returning("{a y b y}"), read_returning("{a y b x}"))),
            "fractured-read"
        );
    }

    #[test]
    fn the_last_evidence_step_describes_the_other_half_of_the_swap() {
        let last_step = |lines: &str| match Swaps
            .check(&crate::history::notation::parse_history(&format!("{CREATE_X_AND_Y}{lines}")))
        {
            Verdict::Invalid(evidence) => evidence[0].steps.last().expect("expected evidence").clone(),
            other => panic!("{other:?}"),
        };
        let (torn_read, consistent_read) = (read_returning("{a y b y}"), read_returning("{a y b x}"));
        assert!(last_step(&format!("{SWAP_A_AND_B}{torn_read}")).contains("no later snapshot to show"));
        assert!(last_step(&format!("{SWAP_A_AND_B}{torn_read}{torn_read}")).contains("applied to only one side"));
        assert!(
            last_step(&format!("{SWAP_A_AND_B}{torn_read}{consistent_read}"))
                .contains("although the swap had been acknowledged")
        );
        let read_during_swap = format!("0 invoke swap [a b]\n{torn_read}0 ok swap [a b]\n{consistent_read}");
        assert!(last_step(&read_during_swap).contains("while a swap was half done"));
    }

    #[test]
    fn an_indeterminate_swap_must_still_be_atomic() {
        let indeterminate_swap = "0 invoke swap [a b]\n0 info swap [a b]\n";
        assert_eq!(
            check(&format!("{indeterminate_swap}{}{}", read_returning("{a x b y}"), read_returning("{a y b x}"))),
            "valid"
        );
        assert_eq!(check(&format!("{indeterminate_swap}{}", read_returning("{a x b x}"))), "torn-swap");
    }

    #[test]
    fn a_snapshot_may_omit_an_unacknowledged_value() {
        let indeterminate_create = "2 invoke create z\n2 info create z\n";
        assert_eq!(
            check(&format!(
                "{SWAP_A_AND_B}{indeterminate_create}{}{}",
                read_returning("{a x b y c nil}"),
                read_returning("{a z b y c x}")
            )),
            "valid"
        );
        assert_eq!(
            check(&format!("{SWAP_A_AND_B}{indeterminate_create}{}", read_returning("{a z b y c z}"))),
            "torn-swap"
        );
    }

    #[test]
    fn blames_the_first_swap_after_the_last_consistent_snapshot() {
        let consistent_read = read_returning("{a y b x}");
        let lines = format!(
            "{CREATE_X_AND_Y}{SWAP_A_AND_B}{consistent_read}{SWAP_A_AND_B}{SWAP_A_AND_B}{}",
            read_returning("{a y b y}")
        );
        let Verdict::Invalid(evidence) = Swaps.check(&crate::history::notation::parse_history(&lines)) else {
            panic!("a value is missing")
        };
        assert_eq!(evidence[0].operations, [0, 8, 12], "the creation, the swap, the snapshot");
    }

    #[test]
    fn groups_do_not_share_values() {
        let other_group = "0 invoke create g=z\n0 ok create g=z\n0 invoke swap g=[c d]\n0 ok swap g=[c d]\n";
        assert_eq!(check(&format!("{other_group}{SWAP_A_AND_B}{}", read_returning("{a y b x}"))), "valid");
        assert_eq!(check(&format!("{other_group}{SWAP_A_AND_B}{}", read_returning("{a y b z}"))), "unexpected-value");
    }

    #[test]
    fn a_pass_requires_a_swap_and_a_well_formed_snapshot() {
        assert_eq!(check(&read_returning("{a x b y}")), "vacuous");
        assert_eq!(check(SWAP_A_AND_B), "vacuous");
        assert_eq!(check(&format!("{SWAP_A_AND_B}{}", read_returning("7"))), "unknown");
        assert_eq!(
            check(&format!("{SWAP_A_AND_B}{}{}", read_returning("7"), read_returning("{a y b z}"))),
            "unexpected-value"
        );
        assert_eq!(check("0 invoke create x\n0 ok create x\n"), "unknown");
    }
}
