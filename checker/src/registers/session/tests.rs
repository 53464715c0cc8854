//! Tests for the session guarantee checker: hand-written valid and invalid histories, and random histories compared
//! with a brute-force check.

use std::fmt::Write;

use super::*;
use crate::Evidence;
use crate::history::notation::{check_and_summarize, expand_register_ops, parse_history};
use crate::history::random::{self, SplitMix};
use crate::registers::access::Access;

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

fn evidence_of(guarantee: Guarantee, lines: &str) -> Evidence {
    match Session::new(guarantee).check(&parse_history(lines)) {
        Verdict::Invalid(mut evidence) => evidence.remove(0),
        verdict => panic!("expected a violation: {verdict:?}"),
    }
}

#[test]
fn evidence_blames_the_first_stale_read() {
    let lines = expand_register_ops("1wx1 1wx2 2rx1 2rx2 2rx1 2rx1");
    assert_eq!(evidence_of(Guarantee::MonotonicReads, &lines).culprit, Some(8));
}

#[test]
fn evidence_distinguishes_the_returned_write_from_its_dependencies() {
    let lines = expand_register_ops("1wx1 2rx1 2wy2 3ry2 3wz3 4rz3 4rx0");
    assert_eq!(
        evidence_of(Guarantee::WritesFollowReads, &lines).steps.last().unwrap(),
        "#12 must return #0 or a later write, because #10, which precedes #12, returned #8, which depends through a \
         chain of reads on #4, whose process had already seen #0"
    );
}

fn push_operation(lines: &mut String, process: usize, operation: &str, outcome: &str) {
    writeln!(lines, "{process} invoke {operation}\n{process} {outcome} {operation}").unwrap();
}

#[test]
fn evidence_skips_the_writes_between_two_writes_of_a_process() {
    let mut lines = String::new();
    for value in 1..=1000 {
        push_operation(&mut lines, 1, &format!("write x={value}"), "ok");
    }
    push_operation(&mut lines, 2, "read x=1000", "ok");
    push_operation(&mut lines, 2, "read x=1", "ok");
    assert_eq!(evidence_of(Guarantee::MonotonicReads, &lines).operations, [0, 1998, 2000, 2002]);
}

#[test]
fn evidence_omits_the_middle_of_a_long_chain() {
    let mut lines = expand_register_ops("1wx1") + "\n";
    for value in 2..=1000 {
        push_operation(&mut lines, value, &format!("cas x=[{} {value}]", value - 1), "ok");
    }
    push_operation(&mut lines, 1000, "read x=1", "ok");
    let evidence = evidence_of(Guarantee::ReadYourWrites, &lines);
    assert_eq!(evidence.operations, [0, 2, 4, 6, 8, 1992, 1994, 1996, 1998, 2000]);
    assert!(evidence.steps.contains(&"#8 precedes #1992 through a chain of 992 more constraints".to_owned()));
}

#[test]
fn exceeding_a_limit_is_unknown() {
    let history = parse_history(&expand_register_ops("1wx1 1wx2 1rx2"));
    let check = |limits| Session { limits, ..Session::new(Guarantee::ReadYourWrites) }.check(&history);
    assert_eq!(check(Limits { states: 2, ..Limits::default() }), Verdict::VALID);
    assert_eq!(check(Limits { states: 1, ..Limits::default() }), Verdict::Unknown(Cause::States(1)));
    assert_eq!(check(Limits { bytes: 1, ..Limits::default() }), Verdict::Unknown(Cause::Memory(1)));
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

    /// Returns the writes to the key of `read` that it must include.
    fn required_on_key(&self, read: usize) -> Vec<usize> {
        let mut writes = self.required_writes(read);
        writes.retain(|&write| self.accesses[write].key == self.accesses[read].key);
        writes
    }

    fn reads(&self) -> impl Iterator<Item = usize> {
        (0..self.accesses.len()).filter(|&index| self.accesses[index].observed_value().is_some())
    }

    fn is_vacuous(&self) -> bool {
        self.reads().all(|read| self.required_on_key(read).is_empty())
    }

    /// Returns every `(older, newer)` pair that the definition imposes on the process `incarnation`. `None` is the
    /// initial value.
    fn constraints(&self, incarnation: usize) -> Vec<(usize, Option<usize>)> {
        let mut pairs = Vec::new();
        for write in (0..self.accesses.len()).filter(|&index| self.accesses[index].written_value().is_some()) {
            let mut older = self.completed_writes_before(write);
            older.extend(self.sources[write]);
            if self.guarantee == Guarantee::WritesFollowReads {
                older.extend(self.earlier_in_session(write).filter_map(|index| self.sources[index]));
            }
            older.retain(|&other| self.accesses[other].key == self.accesses[write].key);
            pairs.extend(older.into_iter().map(|other| (other, Some(write))));
        }
        for read in self.reads().filter(|&read| self.accesses[read].incarnation == incarnation) {
            let older = self.required_on_key(read).into_iter().filter(|&write| Some(write) != self.sources[read]);
            pairs.extend(older.map(|write| (write, self.sources[read])));
        }
        pairs
    }

    /// Like `is_satisfied`, for histories with too many permutations. Removes the writes that can come first until no
    /// constraint is left.
    fn has_acyclic_constraints(&self) -> bool {
        crate::sort::unique(self.accesses.iter().map(|access| access.incarnation)).into_iter().all(|incarnation| {
            let mut pairs = self.constraints(incarnation);
            if pairs.iter().any(|(_, newer)| newer.is_none()) {
                return false;
            }
            while let Some(&(first, _)) =
                pairs.iter().find(|(older, _)| pairs.iter().all(|(_, newer)| *newer != Some(*older)))
            {
                pairs.retain(|(older, _)| *older != first);
            }
            pairs.is_empty()
        })
    }

    /// Returns whether a step of the evidence is true. The step names accesses as `#index`.
    fn confirms(&self, step: &str) -> bool {
        let position_of = |text: &str| {
            let index: u64 = text.split(|c: char| !c.is_ascii_digit()).next().unwrap().parse().unwrap();
            self.accesses.iter().position(|access| access.index == index).unwrap()
        };
        let named: Vec<usize> = step.split('#').skip(1).map(position_of).collect();
        let precedes = |first: usize, second: usize| self.earlier_in_session(second).any(|index| index == first);
        match named[..] {
            [read, write, .., last] if step.contains("must return") => {
                self.required_on_key(read).contains(&write)
                    && (!step.contains("it returned") || (self.sources[read] == Some(last) && last != write))
            }
            [write, read, later] if step.contains(" saw ") => {
                self.sources[read] == Some(write) && precedes(read, later)
            }
            [older, newer] if step.contains("performed") => precedes(older, newer),
            [newer, older] if step.contains("overwrote") => self.sources[newer] == Some(older),
            // The remaining steps describe one access.
            _ => named.len() == 1,
        }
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

/// Generates a history with up to 40 operations, in which most reads are fresh and processes come and go. The checker
/// skips much of such a history, which it rarely can in a short one.
fn long_history(seed: u64) -> History {
    let mut rng = SplitMix(seed);
    let key_count = 1 + rng.index(4);
    let stale_one_in = 2 + rng.index(12);
    let keys: Vec<usize> = (0..10 + rng.index(30)).map(|_| rng.index(key_count)).collect();
    // Kinds 0 to 4 are reads, 5 to 8 are writes, and 9 is a compare-and-set.
    let kinds: Vec<usize> = keys.iter().map(|_| rng.index(10)).collect();

    let mut processes = [0, 1, 2, 3];
    let mut lines = String::new();
    for (value, key) in keys.iter().enumerate() {
        let is_stale = rng.index(stale_one_in) == 0;
        let end = if is_stale { (value + 4).saturating_sub(rng.index(14)).min(keys.len()) } else { value };
        let source = (0..end).rfind(|&other| keys[other] == *key && kinds[other] >= 5 && other != value);
        let observed = source.map_or("nil".to_owned(), |source| source.to_string());
        let operation = match kinds[value] {
            0..5 => format!("read k{key}={observed}"),
            5..9 => format!("write k{key}={value}"),
            _ => format!("cas k{key}=[{observed} {value}]"),
        };

        let client = rng.index(processes.len());
        let times_out = client > 0 && rng.index(6) == 0;
        push_operation(&mut lines, processes[client], &operation, if times_out { "info" } else { "ok" });
        if times_out {
            processes[client] += 4;
        }
    }
    parse_history(&lines)
}

/// Compares the verdicts and the evidence for random histories with an oracle.
fn compare_with_oracle(generate: fn(u64) -> History) {
    let mut verdict_counts = [[0_u64; 2]; 4];
    for seed in 0..random::history_count() {
        let history = generate(seed);
        let budget = Budget::start(Limits::default());
        let Ok((accesses, sources)) = decode_with_sources(&history, &Value::Nil, &budget) else { continue };
        for (guarantee, verdict_counts) in Guarantee::ALL.into_iter().zip(&mut verdict_counts) {
            let oracle = BruteForce { accesses: &accesses, sources: &sources, guarantee };
            let expected_valid = oracle.has_acyclic_constraints();
            if accesses.len() <= 7 {
                assert_eq!(oracle.is_satisfied(), expected_valid, "the oracles differ: {guarantee:?}, seed {seed}");
            }
            let verdict = Session::new(guarantee).check(&history);
            let agrees = match &verdict {
                Verdict::Valid { vacuous } => expected_valid && vacuous.is_some() == oracle.is_vacuous(),
                Verdict::Invalid(evidence) => {
                    !expected_valid && evidence[0].steps.iter().all(|step| oracle.confirms(step))
                }
                Verdict::Unknown(_) => false,
            };
            assert!(
                agrees,
                "{guarantee:?}, seed {seed}: {verdict:?}\n{}",
                accesses.iter().map(Access::describe).collect::<Vec<_>>().join("\n")
            );
            verdict_counts[usize::from(expected_valid)] += 1;
        }
    }
    println!("(violated, satisfied) for each guarantee: {verdict_counts:?}");
    let minimum = random::history_count() / 200;
    assert!(verdict_counts.as_flattened().iter().all(|count| *count >= minimum), "{verdict_counts:?}");
}

#[test]
fn agrees_with_brute_force_on_random_histories() {
    compare_with_oracle(random::register_history);
}

#[test]
fn agrees_with_the_full_constraints_on_long_random_histories() {
    compare_with_oracle(long_history);
}
