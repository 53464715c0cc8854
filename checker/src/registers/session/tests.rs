//! Tests for the session guarantee checker: hand-written valid and invalid histories, and random histories compared
//! with a brute-force check.

use super::*;
use crate::history::notation::{check_and_summarize, expand_register_ops, parse_history};
use crate::history::random;
use crate::registers::access::{decode_accesses, drop_unobserved_writes, find_source_writes};

/// Returns the violated guarantees as a space-separated subset of `ryw mr mw wfr`.
fn violated_guarantees(operations: &str) -> String {
    let history = parse_history(&expand_register_ops(operations));
    let is_violated = |guarantee: &&(Guarantee, &str)| Session::new(guarantee.0).check(&history).is_invalid();
    let guarantees: Vec<(Guarantee, &str)> = Guarantee::ALL.into_iter().zip(["ryw", "mr", "mw", "wfr"]).collect();
    guarantees.iter().filter(is_violated).map(|(_, name)| *name).collect::<Vec<_>>().join(" ")
}

#[test]
fn read_your_writes_rejects_missing_own_writes() {
    assert_eq!(violated_guarantees("1wx1 1rx1"), "");
    assert_eq!(violated_guarantees("1wx1 1rx0"), "ryw");
    assert_eq!(violated_guarantees("1wx1 1wx2 1rx1"), "ryw");
    assert_eq!(violated_guarantees("1wx1 2wx2 1rx2"), "");
    assert_eq!(violated_guarantees("1wx1 2rx0"), "");
}

#[test]
fn monotonic_reads_rejects_a_return_to_an_older_value() {
    assert_eq!(violated_guarantees("1wx1 1wx2 2rx1 2rx2"), "");
    assert_eq!(violated_guarantees("1wx1 1wx2 2rx2 2rx1"), "mr");
    assert_eq!(violated_guarantees("1wx1 2rx1 2rx0"), "mr");
    // Reading 1, 2, 1 goes backward once, regardless of which write is older.
    assert_eq!(violated_guarantees("1wx1 2wx2 3rx1 3rx2 3rx1"), "mr");
    // Two processes may see concurrent writes in different orders, as in causal memory.
    assert_eq!(violated_guarantees("1wx1 2wx2 3rx1 3rx2 4rx2 4rx1"), "");
}

#[test]
fn monotonic_writes_requires_the_writers_earlier_writes() {
    assert_eq!(violated_guarantees("1wx1 1wy2 2ry2 2rx1"), "");
    assert_eq!(violated_guarantees("1wx1 1wy2 2ry2 2rx0"), "mw");
    assert_eq!(violated_guarantees("1wx1 1wx3 1wy2 2ry2 2rx1"), "mw");
    assert_eq!(violated_guarantees("1wx1 1wy2 2rx0 2ry2"), "");
}

#[test]
fn writes_follow_reads_requires_the_writes_that_the_writer_read() {
    assert_eq!(violated_guarantees("1wx1 2rx1 2wy2 3ry2 3rx1"), "");
    assert_eq!(violated_guarantees("1wx1 2rx1 2wy2 3ry2 3rx0"), "wfr");
    assert_eq!(violated_guarantees("1wx1 2rx1 2wy2 3ry2 3wz3 4rz3 4rx0"), "wfr");
    assert_eq!(violated_guarantees("1rx1 1wx1"), "wfr");
    assert_eq!(violated_guarantees("1wx1 2wy2 3ry2 3rx0"), "");
}

#[test]
fn unwritten_values_are_invalid_and_duplicate_values_are_unknown() {
    assert_eq!(violated_guarantees("1rx7"), "ryw mr mw wfr");
    let duplicate_writes = "1 invoke write x=1\n1 ok write x=1\n2 invoke write x=1\n2 ok write x=1";
    for guarantee in Guarantee::ALL {
        assert_eq!(check_and_summarize(&Session::new(guarantee), duplicate_writes), "unknown");
        assert_eq!(check_and_summarize(&Session::new(guarantee), "1 invoke write x=1\n1 ok write x=1"), "vacuous");
    }
}

#[test]
fn successful_and_refused_claims_count_as_reads() {
    let claims = "1 invoke claim x=1\n1 ok claim x=1\n2 invoke claim x=2\n2 ok claim x={refused 1}\n";
    let check =
        |lines: &str| check_and_summarize(&Session::new(Guarantee::MonotonicReads), &format!("{claims}{lines}"));
    assert_eq!(check("2 invoke read x=nil\n2 ok read x=1"), "valid");
    assert_eq!(check("2 invoke read x=nil\n2 ok read x=nil"), "not-monotonic-reads");
    assert_eq!(check("2 invoke claim x=3\n2 ok claim x=3"), "not-monotonic-reads");
}

#[test]
fn an_indeterminate_write_may_take_effect_after_later_operations_of_its_process() {
    let late_write = "1 invoke write x=1\n1 info write x=1\n1 invoke read x=nil\n1 ok read x=nil\n\
                2 invoke read x=nil\n2 ok read x=1\n1 invoke write y=2\n1 ok write y=2\n\
                3 invoke read y=nil\n3 ok read y=2\n3 invoke read x=nil\n3 ok read x=nil\n";
    for guarantee in Guarantee::ALL {
        assert_eq!(check_and_summarize(&Session::new(guarantee), late_write).replace("vacuous", "valid"), "valid");
    }
}

#[test]
fn evidence_lists_the_reads_and_the_required_writes() {
    let history = parse_history(
        "1 invoke write x=1\n1 ok write x=1\n1 invoke write x=2\n1 ok write x=2\n\
         2 invoke read x=nil\n2 ok read x=2\n2 invoke read x=nil\n2 ok read x=1",
    );
    let Verdict::Invalid(evidence) = Session::new(Guarantee::MonotonicReads).check(&history) else {
        panic!("the value goes backward")
    };
    assert_eq!(evidence[0].operations, [0, 2, 4, 6]);
    assert_eq!(evidence[0].culprit, Some(6));
    assert_eq!(evidence[0].key, "\"x\"");
    assert!(
        evidence[0].steps.last().unwrap().contains("the same process had already seen it in #4"),
        "{:?}",
        evidence[0].steps
    );
}

/// A brute-force check of a session guarantee that follows its definition directly. Accesses are identified by their
/// index in `accesses`.
struct BruteForce<'a, 'h> {
    accesses: &'a [Access<'h>],
    sources: &'a [Option<usize>],
    guarantee: Guarantee,
}

impl BruteForce<'_, '_> {
    fn earlier_in_session(&self, index: usize) -> impl Iterator<Item = usize> {
        (0..index).filter(move |&other| self.accesses[other].incarnation == self.accesses[index].incarnation)
    }

    fn completed_writes_before(&self, index: usize) -> Vec<usize> {
        self.earlier_in_session(index)
            .filter(|&other| self.accesses[other].written_value().is_some() && !self.accesses[other].is_pending())
            .collect()
    }

    /// Returns the writes that must be visible to `read`.
    fn required_writes(&self, read: usize) -> Vec<usize> {
        let observed_writes = || self.earlier_in_session(read).chain([read]).filter_map(|index| self.sources[index]);
        match self.guarantee {
            Guarantee::ReadYourWrites => self.completed_writes_before(read),
            Guarantee::MonotonicReads => {
                self.earlier_in_session(read).filter_map(|index| self.sources[index]).collect()
            }
            Guarantee::MonotonicWrites => {
                observed_writes().flat_map(|write| self.completed_writes_before(write)).collect()
            }
            Guarantee::WritesFollowReads => {
                let mut reachable_writes: Vec<usize> = observed_writes().collect();
                let mut required_writes = Vec::new();
                let mut cursor = 0;
                while cursor < reachable_writes.len() {
                    for source in self
                        .earlier_in_session(reachable_writes[cursor])
                        .chain([reachable_writes[cursor]])
                        .filter_map(|index| self.sources[index])
                    {
                        required_writes.push(source);
                        if !reachable_writes.contains(&source) {
                            reachable_writes.push(source);
                        }
                    }
                    cursor += 1;
                }
                required_writes
            }
        }
    }

    /// Returns whether `order`, an order of the writes to one key, satisfies the constraints that apply to every
    /// process.
    fn satisfies_shared_constraints(&self, order: &[usize]) -> bool {
        let is_older = |a: usize, b: usize| {
            order.iter().position(|&index| index == a) < order.iter().position(|&index| index == b)
        };
        order.iter().all(|&write| {
            let writes_follow_reads = self.guarantee == Guarantee::WritesFollowReads;
            let has_same_key = |index: &usize| self.accesses[*index].key == self.accesses[write].key;
            let observed_writes = self
                .earlier_in_session(write)
                .filter(has_same_key)
                .filter_map(|index| self.sources[index])
                .filter(|_| writes_follow_reads);
            let own_writes = self.completed_writes_before(write).into_iter().filter(has_same_key);
            own_writes.chain(observed_writes).chain(self.sources[write]).all(|before| is_older(before, write))
        })
    }

    fn is_satisfied(&self) -> bool {
        let writes_to = |key: &Value| -> Vec<usize> {
            let matches_key =
                |access: &usize| self.accesses[*access].key == key && self.accesses[*access].written_value().is_some();
            (0..self.accesses.len()).filter(matches_key).collect()
        };
        self.accesses.iter().all(|access| {
            let is_session_read = |read: &usize| {
                let read = &self.accesses[*read];
                read.incarnation == access.incarnation && read.key == access.key && read.observed_value().is_some()
            };
            let session_reads: Vec<usize> = (0..self.accesses.len()).filter(is_session_read).collect();
            any_permutation(&mut writes_to(access.key), 0, &mut |order| {
                let position_of = |write: usize| order.iter().position(|&access| access == write);
                let is_consistent = |&read: &usize| {
                    let matches_key = |write: &usize| self.accesses[*write].key == access.key;
                    // `None` represents the initial value, and compares as older than every write.
                    let observed_position = self.sources[read].and_then(position_of);
                    self.required_writes(read)
                        .into_iter()
                        .filter(matches_key)
                        .all(|write| position_of(write) <= observed_position)
                };
                self.satisfies_shared_constraints(order) && session_reads.iter().all(is_consistent)
            })
        })
    }
}

/// Returns whether `predicate` accepts any permutation of `items` that leaves the first `fixed_len` elements in place.
fn any_permutation(items: &mut Vec<usize>, fixed_len: usize, predicate: &mut dyn FnMut(&[usize]) -> bool) -> bool {
    if fixed_len == items.len() {
        return predicate(items);
    }
    (fixed_len..items.len()).any(|next| {
        items.swap(fixed_len, next);
        let is_accepted = any_permutation(items, fixed_len + 1, predicate);
        items.swap(fixed_len, next);
        is_accepted
    })
}

#[test]
fn agrees_with_brute_force_on_random_histories() {
    let mut verdict_counts = [[0_u64; 2]; 4];
    for seed in 0..random::history_count() {
        let history = random::register_history(seed);
        let all_accesses = drop_unobserved_writes(decode_accesses(&history, &Value::Nil).unwrap());
        let Ok(sources) = find_source_writes(&all_accesses, &Value::Nil) else { continue };
        for (guarantee, verdict_counts) in Guarantee::ALL.into_iter().zip(&mut verdict_counts) {
            let expected_valid = BruteForce { accesses: &all_accesses, sources: &sources, guarantee }.is_satisfied();
            let verdict = Session::new(guarantee).check(&history);
            assert_eq!(
                verdict.is_invalid(),
                !expected_valid,
                "{guarantee:?}, seed {seed}: {verdict:?} {}",
                all_accesses.iter().map(Access::describe).collect::<Vec<_>>().join("\n")
            );
            verdict_counts[usize::from(expected_valid)] += 1;
        }
    }
    println!("(violated, satisfied) for each guarantee: {verdict_counts:?}");
    assert!(
        random::history_count() < 20_000
            || verdict_counts.iter().all(|[violated, satisfied]| *violated > 100 && *satisfied > 100),
        "{verdict_counts:?}"
    );
}
