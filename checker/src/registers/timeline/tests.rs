//! Tests for the timeline checker: hand-written valid and invalid histories, and random histories compared with a
//! brute-force check.

use std::fmt::Write;

use super::*;
use crate::history::notation::{check_and_summarize, parse_history};
use crate::history::random::{self, SplitMix};

const TWO_WRITES: &str =
    "1 invoke write x=1\n1 ok write x=1\n1 invoke write x=2\n1 ok write x=2\n2 invoke read x=nil\n2 ok read x=1\n";

fn check(lines: &str) -> String {
    check_and_summarize(&Timeline { settled_from: 6 }, lines)
}

#[test]
fn allows_stale_reads_only_until_the_quiet_period_ends() {
    assert_eq!(check(&format!("{TWO_WRITES}2 invoke read x=nil\n2 ok read x=2")), "valid");
    assert_eq!(check(&format!("{TWO_WRITES}2 invoke read x=nil\n2 ok read x=1")), "stale-read");
}

#[test]
fn rejects_lost_updates_even_when_reads_may_be_stale() {
    let conflicting_cas = "1 invoke cas x=[1 3]\n1 ok cas x=[1 3]\n2 invoke cas x=[1 4]\n2 ok cas x=[1 4]\n";
    assert_ne!(
        check(&format!("1 invoke claim x=1\n1 ok claim x=1\n{conflicting_cas}2 invoke read x=nil\n2 ok read x=4")),
        "valid"
    );
    let double_claim = "1 invoke claim x=1\n1 ok claim x=1\n2 invoke claim x=2\n2 ok claim x=2\n";
    let double_claim = format!("{double_claim}2 invoke read x=nil\n2 ok read x=2\n");
    assert_ne!(check(&format!("{double_claim}2 invoke read x=nil\n2 ok read x=2")), "valid");
}

#[test]
fn rejects_a_read_of_a_future_write() {
    let read_before_write = "2 invoke read x=nil\n2 ok read x=1\n1 invoke write x=1\n1 ok write x=1\n";
    let later_read = "2 invoke read x=nil\n2 ok read x=1\n";
    assert_eq!(check(&format!("{read_before_write}{later_read}{later_read}")), "thin-air-read");
}

const OBSERVED_INDETERMINATE_WRITE: &str = "1 invoke write x=1\n1 info write x=1\n2 invoke read x=nil\n2 ok read x=1\n";

#[test]
fn a_read_proves_that_an_indeterminate_write_took_effect() {
    // The later write must win, even though the outcome of the first write is unknown.
    let overwritten = format!("{OBSERVED_INDETERMINATE_WRITE}2 invoke write x=2\n2 ok write x=2\n");
    let read_returning = |value: &str| format!("3 invoke read x=nil\n3 ok read x={value}");
    assert_eq!(check(&format!("{overwritten}{}", read_returning("2"))), "valid");
    assert_eq!(check(&format!("{overwritten}{}", read_returning("1"))), "stale-read");
    // If no early read observes the indeterminate write, that write may take effect last.
    let unobserved_write = "1 invoke write x=1\n1 info write x=1\n2 invoke read x=nil\n2 ok read x=nil\n";
    assert_eq!(
        check(&format!("{unobserved_write}2 invoke write x=2\n2 ok write x=2\n{}", read_returning("1"))),
        "valid"
    );
    // Responses to writes must reflect the latest state, no matter which node handles them.
    assert_eq!(check(&format!("{OBSERVED_INDETERMINATE_WRITE}2 invoke claim x=2\n2 ok claim x=2")), "stale-read");
    assert_eq!(
        check(&format!("{OBSERVED_INDETERMINATE_WRITE}2 invoke claim x=2\n2 ok claim x={{refused 1}}")),
        "valid"
    );
    // A replica may be stale, and may lag behind another replica.
    assert_eq!(
        check(&format!("{OBSERVED_INDETERMINATE_WRITE}2 invoke read x=nil\n2 ok read x=nil\n{}", read_returning("1"))),
        "valid"
    );
}

#[test]
fn a_read_proves_that_a_write_took_effect_before_it_completed() {
    let slow_write =
        "1 invoke write x=1\n2 invoke read x=nil\n2 ok read x=1\n2 invoke write x=2\n2 ok write x=2\n1 ok write x=1\n";
    assert_eq!(check(&format!("{slow_write}3 invoke read x=nil\n3 ok read x=2")), "valid");
    assert_eq!(check(&format!("{slow_write}3 invoke read x=nil\n3 ok read x=1")), "stale-read");
    let history = parse_history(&format!("{slow_write}3 invoke read x=nil\n3 ok read x=1"));
    let Verdict::Invalid(evidence) = (Timeline { settled_from: 6 }).check(&history) else {
        panic!("1 was overwritten")
    };
    assert_eq!(evidence[0].operations, [0, 1, 3, 6]);
    assert_eq!(evidence[0].steps.last().unwrap(), "#0 had taken effect when #1 completed, because the read returned 1");
}

#[test]
fn a_read_may_observe_either_of_two_equal_writes() {
    let duplicate_writes =
        "1 invoke write x=1\n1 info write x=1\n4 invoke write x=1\n2 invoke read x=nil\n2 ok read x=1\n";
    let overwrite_and_read = "2 invoke write x=2\n2 ok write x=2\n3 invoke read x=nil\n3 ok read x=";
    assert_eq!(check(&format!("{duplicate_writes}{overwrite_and_read}1")), "valid");
    assert_eq!(check(&format!("{duplicate_writes}{overwrite_and_read}nil")), "stale-read");
}

/// A brute-force check that follows the definition of timeline consistency directly. All operations must fit into a
/// single order that respects real time. An early read may return the state at its own position in that order, or any
/// earlier state.
struct BruteForce<'a, 'h> {
    /// Each entry is `(access, invocation position, completion position, is an early read)`.
    accesses: &'a [(Access<'h>, usize, usize, bool)],
}

impl BruteForce<'_, '_> {
    fn has_valid_order(&self, placed_mask: u32, past_states: &mut Vec<Value>) -> bool {
        let is_unplaced = |index: &usize| placed_mask >> index & 1 == 0;
        if (0..self.accesses.len()).filter(is_unplaced).all(|index| self.accesses[index].0.is_pending()) {
            return true;
        }
        let can_go_next = |index: &usize| {
            (0..self.accesses.len()).filter(is_unplaced).all(|other| self.accesses[other].2 > self.accesses[*index].1)
        };
        (0..self.accesses.len()).filter(is_unplaced).filter(can_go_next).any(|index| {
            let ((access, .., is_early_read), placed_mask) = (&self.accesses[index], placed_mask | 1 << index);
            let current = past_states.last().expect("the register starts empty").clone();
            if *is_early_read {
                return access.observed_value().is_some_and(|value| past_states.contains(value))
                    && self.has_valid_order(placed_mask, past_states);
            }
            if !access.is_legal_in(&current) {
                return false;
            }
            past_states.push(access.written_value().cloned().unwrap_or(current));
            let is_valid = self.has_valid_order(placed_mask, past_states);
            past_states.pop();
            is_valid
        })
    }
}

/// Generates a history of concurrent operations on one register. Most values are written only once.
fn random_concurrent_history(seed: u64) -> String {
    let mut rng = SplitMix(seed);
    let (mut lines, mut in_flight): (String, [Option<(&str, String)>; 3]) = (String::new(), Default::default());
    let mut process_ids = [0, 1, 2];
    for step in 0..(6 + rng.below(9)) {
        let client = usize::try_from(rng.below(3)).unwrap();
        let random_value =
            |rng: &mut SplitMix| rng.below(step + 1).checked_sub(1).map_or("nil".to_owned(), |v| v.to_string());
        let Some((f, argument)) = in_flight[client].take() else {
            let f = ["read", "read", "read", "write", "write", "cas", "claim", "delete"]
                [usize::try_from(rng.below(8)).unwrap()];
            let new_value = if rng.below(6) == 0 { rng.below(step + 1) } else { step };
            let argument = match f {
                "read" | "delete" => "nil".to_owned(),
                "cas" => format!("[{} {new_value}]", random_value(&mut rng)),
                _ => new_value.to_string(),
            };
            writeln!(lines, "{} invoke {f} x={argument}", process_ids[client]).unwrap();
            in_flight[client] = Some((f, argument));
            continue;
        };
        let (kind, response) = match (rng.below(8), f) {
            (0, _) => ("info", argument),
            (1, "cas" | "claim") => ("ok", format!("{{refused {}}}", random_value(&mut rng))),
            (_, "read") => ("ok", random_value(&mut rng)),
            _ => ("ok", argument),
        };
        writeln!(lines, "{} {kind} {f} x={response}", process_ids[client]).unwrap();
        process_ids[client] += if kind == "info" { 3 } else { 0 };
    }
    lines
}

#[test]
fn agrees_with_brute_force_on_random_histories() {
    let mut verdict_counts = [0_u64; 2];
    for seed in 0..random::history_count() {
        let lines = random_concurrent_history(seed);
        let history = parse_history(&lines);
        let settled_from = SplitMix(!seed).below(history.len() as u64 + 2);
        let operations = history.operations().unwrap();
        let timed_accesses: Vec<(Access<'_>, usize, usize, bool)> = decode_accesses(&history, &Value::Nil)
            .unwrap()
            .into_iter()
            .map(|access| {
                let operation = operations.iter().find(|candidate| candidate.index() == access.index).unwrap();
                let completed_at = if access.is_pending() { usize::MAX } else { operation.completed_at().unwrap() };
                (
                    access,
                    operation.invoked_at(),
                    completed_at,
                    operation.f() == "read" && operation.index() < settled_from,
                )
            })
            .collect();
        let expected_valid = BruteForce { accesses: &timed_accesses }.has_valid_order(0, &mut vec![Value::Nil]);
        let verdict = Timeline { settled_from }.check(&history);
        assert_eq!(
            verdict.is_invalid(),
            !expected_valid,
            "seed {seed}, settled from {settled_from}: {verdict:?}\n{lines}"
        );
        assert!(!matches!(verdict, Verdict::Unknown(_)), "seed {seed}: {verdict:?}");
        verdict_counts[usize::from(expected_valid)] += 1;
    }
    println!("(violated, satisfied): {verdict_counts:?}");
    assert!(random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 100), "{verdict_counts:?}");
}
