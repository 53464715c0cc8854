//! Checks a job that only one leader may run at a time. Two leaders must not both act, and each action must build on
//! the previous actions.
//!
//! Each `act` returns the leader's token, the number that it issued, and the leader's node. The rules are:
//!
//! * The token and the number are never lower than those of an action that completed before this action was invoked.
//!   Numbers may have gaps.
//! * No number is issued twice.
//! * Each token belongs to one node.
//!
//! The tokens are the fencing tokens of Kleppmann, "How to do distributed locking" (2016).

use std::collections::BTreeMap;

use super::regression::find_regression;
use crate::finding::locks::{JobRun, JobRunConflict, LeaderAnomaly};
use crate::history::{Operation, PairingError};
use crate::{Checker, Evidence, History, Outcome, Value, Verdict};

/// A checker for leader election. Each `act` operation returns `[token number node]`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Leader;

/// A successful `act` operation and its response.
struct LeaderAction<'h> {
    operation: Operation<'h>,
    token: i64,
    /// The sequence number that the leader issued.
    number: i64,
    node: &'h Value,
}

impl LeaderAction<'_> {
    fn index(&self) -> u64 {
        self.operation.index()
    }
}

/// Returns the successful actions in invocation order, and the error message for the first response that could not be
/// decoded.
fn parse_acts(history: &History) -> Result<(Vec<LeaderAction<'_>>, Option<String>), PairingError> {
    let (mut acts, mut decode_error) = (Vec::new(), None);
    for operation in history.operations()? {
        let ("act", Outcome::Ok(response)) = (operation.f(), operation.outcome()) else { continue };
        if let Some([Value::Int(token), Value::Int(number), node]) = response.as_list() {
            acts.push(LeaderAction { operation, token: *token, number: *number, node });
        } else {
            let reason = format!("#{} returned {response}; expected [token number node]", operation.index());
            decode_error = decode_error.or(Some(reason));
        }
    }
    Ok((acts, decode_error))
}

/// Finds the first action that has an older token than the action with the preceding number. The numbers show which
/// action built on which. Returns the pair in number order.
fn find_token_inversion<'a, 'h>(acts: &'a [LeaderAction<'h>]) -> Option<[&'a LeaderAction<'h>; 2]> {
    let mut by_number: Vec<&LeaderAction<'_>> = acts.iter().collect();
    crate::sort::by_key(&mut by_number, |act| act.number);
    by_number.windows(2).find_map(|pair| {
        let [before, after] = [pair[0], pair[1]];
        let may_follow_in_real_time = after.operation.completed_at() >= Some(before.operation.invoked_at());
        (before.number < after.number && before.token > after.token && may_follow_in_real_time)
            .then_some([before, after])
    })
}

/// Finds the first action that has the same `key_of` as an earlier action and conflicts with it according to
/// `conflicts`. Returns `[earlier, later]`.
fn find_conflict<'a, 'h>(
    acts: &'a [LeaderAction<'h>],
    key_of: impl Fn(&LeaderAction<'h>) -> i64,
    conflicts: impl Fn(&LeaderAction<'h>, &LeaderAction<'h>) -> bool,
) -> Option<[&'a LeaderAction<'h>; 2]> {
    let mut first_by_key: BTreeMap<i64, &LeaderAction<'_>> = BTreeMap::new();
    acts.iter().find_map(|act| {
        let earlier = *first_by_key.entry(key_of(act)).or_insert(act);
        (earlier.index() != act.index() && conflicts(earlier, act)).then_some([earlier, act])
    })
}

fn find_violations(acts: &[LeaderAction<'_>]) -> Vec<Evidence> {
    let regression_of = |number_of: fn(&LeaderAction<'_>) -> i64| {
        find_regression(acts, false, |act| (act.operation, number_of(act))).map(Into::into)
    };
    let older_token = match regression_of(|act| act.token) {
        None => (JobRunConflict::OlderTokenHigherNumber, find_token_inversion(acts)),
        pair => (JobRunConflict::OlderToken, pair),
    };
    let conflicts = [
        older_token,
        (JobRunConflict::SameToken, find_conflict(acts, |act| act.token, |a, b| a.node != b.node)),
        (JobRunConflict::SameNumber, find_conflict(acts, |act| act.number, |_, _| true)),
        (JobRunConflict::LowerNumber, regression_of(|act| act.number)),
    ];
    conflicts.into_iter().filter_map(|(conflict, pair)| Some(build_evidence(conflict, pair?))).collect()
}

fn build_evidence(conflict: JobRunConflict, pair: [&LeaderAction<'_>; 2]) -> Evidence {
    let anomaly_name = match conflict {
        JobRunConflict::SameNumber => "duplicated",
        JobRunConflict::LowerNumber => "went-back",
        _ => "two-leaders",
    };
    let runs = pair.map(|act| JobRun {
        index: act.index(),
        leader: act.node.clone(),
        token: act.token,
        sequence_number: act.number,
    });
    let describe = |act: &&LeaderAction<'_>| {
        format!(
            "#{}, process {}: {} acted with token {} and issued number {}",
            act.index(),
            act.operation.process(),
            act.node,
            act.token,
            act.number
        )
    };
    let evidence = Evidence {
        steps: pair.iter().map(describe).collect(),
        ..Evidence::new(anomaly_name, &Value::Nil, pair.map(LeaderAction::index))
    };
    evidence.with_anomaly(LeaderAnomaly { conflict, runs })
}

impl Checker for Leader {
    fn name(&self) -> &'static str {
        "leader"
    }

    fn check(&self, history: &History) -> Verdict {
        let (acts, decode_error) = try_verdict!(parse_acts(history));
        let pass = Verdict::vacuous_if(acts.len() < 2, "fewer than two `act` operations succeeded");
        Verdict::from_violations(find_violations(&acts), decode_error, || pass)
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;
    use crate::history::notation::{check_and_summarize, parse_history};
    use crate::history::random::{self, SplitMix};

    fn check(lines: &str) -> String {
        check_and_summarize(&Leader, lines)
    }

    const SEQUENTIAL_ACTS_PREFIX: &str = "0 invoke act\n0 ok act [2 7 a]\n1 invoke act\n1 ok act ";

    #[test]
    fn a_later_act_has_a_later_number_and_no_older_token() {
        assert_eq!(check(&format!("{SEQUENTIAL_ACTS_PREFIX}[2 8 a]")), "valid");
        assert_eq!(check(&format!("{SEQUENTIAL_ACTS_PREFIX}[3 20 b]")), "valid");
        assert_eq!(check(&format!("{SEQUENTIAL_ACTS_PREFIX}[1 8 b]")), "two-leaders");
        assert_eq!(check(&format!("{SEQUENTIAL_ACTS_PREFIX}[2 8 b]")), "two-leaders");
        assert_eq!(check(&format!("{SEQUENTIAL_ACTS_PREFIX}[3 7 b]")), "duplicated");
        assert_eq!(check(&format!("{SEQUENTIAL_ACTS_PREFIX}[3 6 b]")), "went-back");
        assert_eq!(check(&format!("{SEQUENTIAL_ACTS_PREFIX}[1 6 b]")), "two-leaders went-back");
    }

    #[test]
    fn concurrent_acts_may_be_in_any_order_but_must_not_conflict() {
        let concurrent_acts_prefix = "0 invoke act\n1 invoke act\n0 ok act [2 7 a]\n1 ok act ";
        assert_eq!(check(&format!("{concurrent_acts_prefix}[1 6 b]")), "valid");
        assert_eq!(check(&format!("{concurrent_acts_prefix}[1 7 b]")), "duplicated");
        assert_eq!(
            check(&format!("{concurrent_acts_prefix}[1 8 b]")),
            "two-leaders",
            "an older leader builds on a newer one's act"
        );
        assert_eq!(check(&format!("{concurrent_acts_prefix}[2 6 b]")), "two-leaders");
    }

    #[test]
    fn does_not_pass_with_fewer_than_two_responses() {
        assert_eq!(check("0 invoke act\n0 ok act [2 7 a]\n1 invoke act\n1 fail act"), "vacuous");
        assert_eq!(check("0 invoke act\n0 ok act soon"), "unknown");
        assert_eq!(check(&format!("0 invoke act\n0 ok act soon\n{SEQUENTIAL_ACTS_PREFIX}[3 7 b]")), "duplicated");
    }

    /// Returns whether the actions have an order that respects real time, in which numbers increase and tokens never
    /// decrease.
    fn has_valid_order(acts: &[LeaderAction<'_>], placed_mask: u32, previous_token_and_number: (i64, i64)) -> bool {
        let is_remaining = |index: &usize| placed_mask >> index & 1 == 0;
        let can_go_next = |index: &usize| {
            let invoked_at = Some(acts[*index].operation.invoked_at());
            (0..acts.len()).filter(is_remaining).all(|other| acts[other].operation.completed_at() > invoked_at)
        };
        let follows_previous = |index: &usize| {
            acts[*index].token >= previous_token_and_number.0 && acts[*index].number > previous_token_and_number.1
        };
        placed_mask.count_ones() as usize == acts.len()
            || (0..acts.len())
                .filter(is_remaining)
                .filter(can_go_next)
                .filter(follows_previous)
                .any(|index| has_valid_order(acts, placed_mask | 1 << index, (acts[index].token, acts[index].number)))
    }

    #[test]
    fn agrees_with_brute_force_on_random_histories() {
        let mut verdict_counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let mut rng = SplitMix(seed);
            let (mut lines, mut in_flight) = (String::new(), [false; 3]);
            for step in 0..10 {
                let process = usize::try_from(rng.below(3)).unwrap();
                let (token, number) = (step / 4 + rng.below(2), step + rng.below(3));
                let line = if in_flight[process] {
                    format!("ok act [{token} {number} {}]", ["a", "b"][usize::from(rng.below(8) == token)])
                } else {
                    "invoke act".to_owned()
                };
                in_flight[process] = !in_flight[process];
                writeln!(lines, "{process} {line}").unwrap();
            }
            let history = parse_history(&lines);
            let (acts, _) = parse_acts(&history).unwrap();
            let token_has_one_node =
                |act: &LeaderAction<'_>| acts.iter().all(|other| other.token != act.token || other.node == act.node);
            let is_valid = has_valid_order(&acts, 0, (i64::MIN, i64::MIN)) && acts.iter().all(token_has_one_node);
            assert_eq!(Leader.check(&history).is_invalid(), !is_valid, "seed {seed}:\n{lines}");
            verdict_counts[usize::from(is_valid)] += 1;
        }
        assert!(
            random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 100),
            "{verdict_counts:?}"
        );
    }
}
