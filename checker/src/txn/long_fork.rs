//! Detects long forks, in which two reads disagree on the order of two writes.
//!
//! Every key is written at most once. A read that returns a value therefore comes after that key's write, and a read
//! that returns nil comes before it. If each of two reads sees a write that the other misses, no order of the writes
//! explains both. Parallel snapshot isolation allows this, but snapshot isolation does not (Sovran et al., SOSP 2011).

use std::collections::{BTreeMap, BTreeSet};

use crate::collect_map::CollectMap;
use crate::{Cause, Checker, Evidence, History, Kind, Operation, Value, Verdict};

/// Checks for long forks. A `read` or `txn` operation returns a list of `[r key value]` entries. Other events are
/// ignored.
#[derive(Clone, Copy, Debug, Default)]
pub struct LongFork;

/// Reads grouped by their set of keys. Each group maps a distinct result to the index of the first read that returned
/// it.
type ReadGroups<'h> = BTreeMap<Vec<&'h Value>, BTreeMap<Vec<&'h Value>, u64>>;

/// The maximum number of (written key, unwritten key) pairs compared across reads of different key sets.
const MAX_KEY_PAIRS: usize = 1_000_000;

/// Parses a read's result into a map from key to value. Returns `None` unless the result is a list of only reads.
fn parse_snapshot(value: &Value) -> Option<BTreeMap<&Value, &Value>> {
    let reads = value.as_list()?.iter().map(|part| match part.as_list()? {
        [kind, key, value] if kind.as_text() == Some("r") => Some((key, value)),
        [kind, key] if kind.as_text() == Some("r") => Some((key, &Value::Nil)),
        _ => None,
    });
    reads.collect()
}

impl Checker for LongFork {
    fn name(&self) -> &'static str {
        "long-fork"
    }

    fn check(&self, history: &History) -> Verdict {
        // Group reads by key set and deduplicate them. Only the result matters, not which process read it.
        let mut groups: ReadGroups<'_> = BTreeMap::new();
        // Also check fragments whose events cannot be paired. Their evidence refers to completions instead of
        // invocations.
        let operations = history.operations().unwrap_or_default();
        let invocation_indices: BTreeMap<u64, u64> = operations
            .iter()
            .filter_map(|operation| Some((operation.completion()?.index, operation.index())))
            .collect_map();
        let completed_reads =
            history.events().filter(|event| event.kind == Kind::Ok && matches!(event.f, "read" | "txn"));
        for event in completed_reads {
            let Some(snapshot) = parse_snapshot(event.value) else { continue };
            let keys: Vec<&Value> = snapshot.keys().copied().collect();
            groups
                .entry(keys)
                .or_default()
                .entry(snapshot.into_values().collect())
                .or_insert(invocation_indices.get(&event.index).copied().unwrap_or(event.index));
        }
        if groups.is_empty() {
            return Verdict::vacuous("no read succeeded");
        }
        let (mut violations, mut unknown_cause) = (Vec::new(), None);
        for (keys, reads) in &groups {
            match find_fork_in_group(keys, reads) {
                Ok(violation) => violations.extend(violation),
                Err(reason) => unknown_cause = unknown_cause.or(Some(Cause::Undecided(reason))),
            }
        }
        if violations.is_empty() {
            match find_fork_across_groups(&groups) {
                Ok(violation) => violations.extend(violation),
                Err(limit_cause) => unknown_cause = unknown_cause.or(Some(limit_cause)),
            }
        }
        if violations.is_empty() {
            violations.extend(find_garbage_read(&operations, &groups));
        }
        Verdict::from_violations(violations, None, || unknown_cause.map_or(Verdict::VALID, Verdict::Unknown))
    }
}

/// Finds a read of a value that no operation tried to write. A fragment that records no writes is not checked.
fn find_garbage_read(operations: &[Operation<'_>], groups: &ReadGroups<'_>) -> Option<Evidence> {
    let steps = operations.iter().flat_map(|operation| operation.argument().as_list().unwrap_or_default());
    let writes: BTreeSet<(&Value, &Value)> = steps
        .filter_map(|step| match step.as_list()? {
            [kind, key, value] if kind.as_text() == Some("w") => Some((key, value)),
            _ => None,
        })
        .collect();
    if writes.is_empty() {
        return None;
    }
    let mut reads =
        groups.iter().flat_map(|(keys, reads)| reads.iter().map(move |(values, index)| (keys, values, *index)));
    reads.find_map(|(keys, values, index)| {
        let (key, value) =
            keys.iter().zip(values).find(|(key, value)| !value.is_nil() && !writes.contains(&(**key, **value)))?;
        Some(Evidence {
            summary: format!("#{index} read {value} from {key}, which was never written"),
            ..Evidence::new("garbage-read", &Value::Nil, [index])
        })
    })
}

/// Finds the first fork between reads whose key sets differ but share two keys. Returns an error if there are too many
/// pairs to compare.
fn find_fork_across_groups(groups: &ReadGroups<'_>) -> Result<Option<Evidence>, Cause> {
    let mut is_shared: BTreeMap<&Value, bool> = BTreeMap::new();
    for key in groups.keys().flatten() {
        is_shared.entry(key).and_modify(|is_shared| *is_shared = true).or_insert(false);
    }
    // Maps `(written key, unwritten key)` to the first read that saw that combination.
    let mut first_read_by_pair: BTreeMap<(&Value, &Value), u64> = BTreeMap::new();
    let mut pair_count = 0;
    for (keys, reads) in groups {
        for (values, index) in reads {
            let shared_entries = keys.iter().zip(values).filter(|(key, _)| is_shared[*key]);
            let (unwritten_keys, written_keys): (Vec<_>, Vec<_>) =
                shared_entries.partition(|(_, value)| value.is_nil());
            pair_count += written_keys.len() * unwritten_keys.len();
            if pair_count > MAX_KEY_PAIRS {
                return Err(Cause::States(MAX_KEY_PAIRS as u64));
            }
            for (written_key, _) in &written_keys {
                for (unwritten_key, _) in &unwritten_keys {
                    if let Some(other_read) = first_read_by_pair.get(&(**unwritten_key, **written_key)) {
                        return Ok(Some(fork_evidence((*index, written_key), (*other_read, unwritten_key))));
                    }
                    first_read_by_pair.entry((written_key, unwritten_key)).or_insert(*index);
                }
            }
        }
    }
    Ok(None)
}

/// Finds the first fork among the reads of `keys`. Returns an error if a key has two different values.
///
/// Consistent reads form a chain when sorted by the number of writes that they see, so it is enough to compare
/// neighbors.
fn find_fork_in_group(keys: &[&Value], reads: &BTreeMap<Vec<&Value>, u64>) -> Result<Option<Evidence>, String> {
    let mut written_values: Vec<Option<&Value>> = vec![None; keys.len()];
    for values in reads.keys() {
        for (index, value) in values.iter().enumerate().filter(|(_, value)| !value.is_nil()) {
            if *written_values[index].get_or_insert(value) != *value {
                return Err(format!(
                    "key {} has more than one value; the long-fork model needs each key to be written only once",
                    keys[index]
                ));
            }
        }
    }
    let mut sorted_reads: Vec<(&Vec<&Value>, u64)> = reads.iter().map(|(values, index)| (values, *index)).collect();
    crate::sort::by_key(&mut sorted_reads, |(values, index)| {
        (values.iter().filter(|value| !value.is_nil()).count(), *index)
    });
    Ok(sorted_reads.windows(2).find_map(|pair| {
        let ((first_values, first_read), (second_values, second_read)) = (pair[0], pair[1]);
        let key_seen_only_by =
            |a: &[&Value], b: &[&Value]| (0..keys.len()).find(|&index| !a[index].is_nil() && b[index].is_nil());
        let (first_key, second_key) =
            (key_seen_only_by(first_values, second_values)?, key_seen_only_by(second_values, first_values)?);
        Some(fork_evidence((first_read, keys[first_key]), (second_read, keys[second_key])))
    }))
}

fn fork_evidence((first_read, first_key): (u64, &Value), (second_read, second_key): (u64, &Value)) -> Evidence {
    Evidence {
        summary: format!(
            "#{first_read} saw the write of {first_key} but not the write of {second_key}, and #{second_read} saw the opposite"
        ),
        steps: vec![
            format!("according to #{first_read}, the write of {first_key} precedes the write of {second_key}"),
            format!("according to #{second_read}, the write of {second_key} precedes the write of {first_key}"),
        ],
        ..Evidence::new("long-fork", &Value::Nil, [first_read.min(second_read), first_read.max(second_read)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;
    use crate::history::random::{self, SplitMix};

    fn check(first: &str, second: &str) -> String {
        check_and_summarize(&LongFork, &format!("0 invoke read\n0 ok read {first}\n1 invoke read\n1 ok read {second}"))
    }

    #[test]
    fn rejects_reads_that_disagree_on_write_order() {
        assert_eq!(check("[[r x 1] [r y nil]]", "[[r y 1] [r x nil]]"), "long-fork");
        assert_eq!(check("[[r x 1] [r y nil]]", "[[r y 1] [r x 1]]"), "valid");
        assert_eq!(check("[[r x 1] [r y nil]]", "[[r y 1] [r z nil]]"), "valid");
        assert_eq!(check("[[r x 1] [r y 2]]", "[[r x 2] [r y 2]]"), "unknown");
        assert_eq!(check_and_summarize(&LongFork, "0 invoke read\n0 fail read"), "vacuous");
    }

    #[test]
    fn rejects_a_fork_between_reads_with_overlapping_key_sets() {
        assert_eq!(check("[[r x 1] [r y nil] [r z nil]]", "[[r y 1] [r x nil]]"), "long-fork");
        assert_eq!(check("[[r x 1] [r y nil] [r z nil]]", "[[r y 1] [r z nil]]"), "valid");
    }

    #[test]
    fn a_key_written_twice_does_not_hide_a_fork_on_other_keys() {
        let fork = "0 invoke read\n0 ok read [[r x 1] [r y nil]]\n1 invoke read\n1 ok read [[r x nil] [r y 1]]\n";
        let duplicate_writes =
            "2 invoke read\n2 ok read [[r a 1] [r b 1]]\n2 invoke read\n2 ok read [[r a 2] [r b 1]]\n";
        assert_eq!(check_and_summarize(&LongFork, &format!("{duplicate_writes}{fork}")), "long-fork");
        assert_eq!(check_and_summarize(&LongFork, duplicate_writes), "unknown");
    }

    #[test]
    fn agrees_with_brute_force_on_random_reads() {
        let mut verdict_counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let mut rng = SplitMix(seed);
            let mut random_read = || (0..4).map(|_| rng.below(3)).collect::<Vec<u64>>();
            let reads: Vec<Vec<u64>> = (0..4).map(|_| random_read()).collect();
            // For each key, 0 means not read, 1 means read as nil, and 2 means read as written.
            let is_ahead = |a: &[u64], b: &[u64]| a.iter().zip(b).any(|pair| pair == (&2, &1));
            let has_fork = reads.iter().any(|a| reads.iter().any(|b| is_ahead(a, b) && is_ahead(b, a)));
            let format_mop = |(key, state): (usize, &u64)| match state {
                0 => String::new(),
                1 => format!("[r {key} nil]"),
                _ => format!("[r {key} 1]"),
            };
            let format_read = |key_states: &Vec<u64>| key_states.iter().enumerate().map(format_mop).collect::<String>();
            let read_lines = |key_states| format!("0 invoke read\n0 ok read [{}]\n", format_read(key_states));
            let history_text: String = reads.iter().map(read_lines).collect();
            assert_eq!(
                check_and_summarize(&LongFork, &history_text).starts_with("long-fork"),
                has_fork,
                "seed {seed}:\n{history_text}"
            );
            verdict_counts[usize::from(has_fork)] += 1;
        }
        assert!(
            random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 100),
            "{verdict_counts:?}"
        );
    }
}
