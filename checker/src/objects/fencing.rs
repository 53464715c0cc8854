//! Checks fencing tokens.
//!
//! A lock holder may act after its lease has expired. The lock therefore issues a token with each acquisition, and the
//! guarded resource refuses any write whose token is older than a token it has already seen. See Kleppmann, "How to do
//! distributed locking" (2016).
//!
//! The check is exact. The accepted writes have an order with nondecreasing tokens if and only if no accepted write is
//! invoked after a write with a larger token was acknowledged. A refusal reports the newest token seen, so it must fit
//! the same order, and that token must not belong to another lock.
//!
//! The `fenced-mutex` model checks mutual exclusion, and that each holder's token is newer than the previous holder's.

use std::collections::{BTreeMap, BTreeSet};

use super::regression::{find_duplicate, find_regression};
use crate::data::DataType;
use crate::finding::locks::{IndexedToken, LockAnomaly};
use crate::history::{Operation, PairingError};
use crate::{Checker, Evidence, History, Value, Verdict};

/// A checker for fencing tokens. Each key has one lock and one guarded resource.
///
/// `acquire` returns a token. `write` takes `[token value]`, or just a value, in which case it uses the token from the
/// process's last acquisition. A refused write returns the newest token. `release` is ignored.
#[derive(Clone, Copy, Debug, Default)]
pub struct Fencing;

/// An operation with its token. The token must be at least as new as those of all operations that completed before the
/// invocation.
struct TokenOp<'h> {
    operation: Operation<'h>,
    token: i64,
}

impl TokenOp<'_> {
    fn indexed_token(&self) -> IndexedToken {
        (self.operation.index(), self.token)
    }
}

/// The operations on one key.
#[derive(Default)]
struct KeyHistory<'h> {
    acquisitions: Vec<TokenOp<'h>>,
    /// One entry per write response: the token that the resource accepted, or the newest token that it reported in a
    /// refusal.
    write_tokens: Vec<TokenOp<'h>>,
    /// The refused writes, each with the newest token that the refusal reported.
    refused_writes: Vec<(TokenOp<'h>, i64)>,
}

/// The operations decoded so far, grouped by key.
#[derive(Default)]
struct KeyHistories<'h> {
    by_key: BTreeMap<&'h Value, KeyHistory<'h>>,
    /// The most recent token of each process, indexed by `(key, process)`.
    last_token: BTreeMap<(&'h Value, u64), i64>,
    /// The error message for the first operation that could not be decoded.
    decode_error: Option<String>,
}

impl<'h> KeyHistories<'h> {
    fn from_history(history: &'h History) -> Result<KeyHistories<'h>, PairingError> {
        let mut histories = KeyHistories::default();
        for operation in history.operations()? {
            if let Some(response) = operation.response()
                && let Err(reason) = histories.add(operation, response)
            {
                histories.decode_error.get_or_insert(reason);
            }
        }
        Ok(histories)
    }

    fn add(&mut self, operation: Operation<'h>, response: &Value) -> Result<(), String> {
        let (key, index, process) = (operation.key(), operation.index(), operation.process());
        let decode_token =
            |value: &Value| value.as_int().ok_or_else(|| format!("#{index}: {value} is not an integer token"));
        let held_token = self.last_token.get(&(key, process)).copied();
        let write_token = || match (operation.argument().as_list(), held_token) {
            (Some([first, _]), _) => decode_token(first),
            (None, Some(held_token)) => Ok(held_token),
            _ => Err(format!("#{index}: a write needs [token value], found {}", operation.argument())),
        };
        let key_history = self.by_key.entry(key).or_default();
        match (operation.f(), response.as_refused()) {
            ("acquire", None) => {
                // Forget the old token first. If the response is not a token, the process's token is unknown.
                self.last_token.remove(&(key, process));
                let token = decode_token(response)?;
                self.last_token.insert((key, process), token);
                key_history.acquisitions.push(TokenOp { operation, token });
            }
            ("write", None) => key_history.write_tokens.push(TokenOp { operation, token: write_token()? }),
            ("write", Some(newest_token)) => {
                let newest_token = decode_token(newest_token)?;
                key_history.write_tokens.push(TokenOp { operation, token: newest_token });
                key_history.refused_writes.push((TokenOp { operation, token: write_token()? }, newest_token));
            }
            ("acquire" | "release" | "read" | "create" | "delete" | "retarget", _) => {}
            (other, _) => {
                return Err(format!("#{index}: unknown operation `{other}`; expected acquire, release or write"));
            }
        }
        Ok(())
    }
}

fn find_violations(key: &Value, key_history: &KeyHistory<'_>, issued_tokens: &BTreeSet<i64>) -> Vec<Evidence> {
    let mut violations = Vec::new();
    if let Some((newest_op, stale_op)) =
        find_regression(&key_history.write_tokens, false, |op| (op.operation, op.token))
    {
        let anomaly = LockAnomaly::StaleToken { newest: newest_op.indexed_token(), stale: stale_op.indexed_token() };
        violations.push(build_evidence("stale-token-accepted", anomaly, key, &[newest_op, stale_op]));
    }
    let duplicate = find_duplicate(&key_history.acquisitions, |op| op.token);
    let token_regression = find_regression(&key_history.acquisitions, true, |op| (op.operation, op.token))
        .map(|pair| ("token-not-newer", pair));
    if let Some((anomaly_name, (first, second))) =
        token_regression.or(duplicate.map(|pair| ("token-given-twice", pair)))
    {
        let anomaly = LockAnomaly::TokenReused { first: first.indexed_token(), second: second.indexed_token() };
        violations.push(build_evidence(anomaly_name, anomaly, key, &[first, second]));
    }
    let own_tokens: BTreeSet<i64> = key_history.acquisitions.iter().map(|op| op.token).collect();
    let is_foreign =
        |token: &i64| !own_tokens.is_empty() && !own_tokens.contains(token) && issued_tokens.contains(token);
    if let Some((refused, newest_token)) = key_history
        .refused_writes
        .iter()
        .find(|(refused, newest_token)| *newest_token <= refused.token || is_foreign(newest_token))
    {
        let anomaly = LockAnomaly::WronglyRejected { write: refused.indexed_token(), newest: *newest_token };
        violations.push(build_evidence("bogus-refusal", anomaly, key, &[refused]));
    }
    violations
}

fn build_evidence(anomaly_name: &str, anomaly: LockAnomaly, key: &Value, ops: &[&TokenOp<'_>]) -> Evidence {
    let describe = |op: &&TokenOp<'_>| {
        let TokenOp { operation, token } = op;
        let newest_token = operation.response().and_then(Value::as_refused).and_then(Value::as_int);
        let (index, process, f) = (operation.index(), operation.process(), operation.f());
        match newest_token {
            Some(newest_token) if newest_token == *token => {
                format!("#{index}, process {process}: {f} refused because the newest token is {newest_token}")
            }
            _ => format!("#{index}, process {process}: {f} with token {token}"),
        }
    };
    let evidence = Evidence {
        steps: ops.iter().map(describe).collect(),
        ..Evidence::new(anomaly_name, key, ops.iter().map(|op| op.operation.index()))
    };
    evidence.with_anomaly(anomaly)
}

impl Checker for Fencing {
    fn name(&self) -> &'static str {
        "fencing"
    }

    fn data_type(&self) -> Option<DataType> {
        Some(DataType::Register)
    }

    fn check(&self, history: &History) -> Verdict {
        let KeyHistories { by_key: histories, decode_error, .. } = try_verdict!(KeyHistories::from_history(history));
        let issued_tokens =
            histories.values().flat_map(|key_history| &key_history.acquisitions).map(|op| op.token).collect();
        let violations: Vec<Evidence> =
            histories.iter().flat_map(|(key, key_history)| find_violations(key, key_history, &issued_tokens)).collect();
        let has_comparable_tokens =
            |key_history: &KeyHistory<'_>| key_history.write_tokens.len() > 1 || key_history.acquisitions.len() > 1;
        let pass = Verdict::vacuous_if(
            !histories.values().any(has_comparable_tokens),
            "no two responses contain tokens that can be compared",
        );
        Verdict::from_violations(violations, decode_error, || pass)
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;
    use crate::history::notation::{check_and_summarize, parse_history};
    use crate::history::random::{self, SplitMix};

    fn check(lines: &str) -> String {
        check_and_summarize(&Fencing, lines)
    }

    const WRITE_WITH_TOKEN_2: &str = "1 invoke write [2 a]\n1 ok write\n";

    #[test]
    fn rejects_a_write_accepted_after_a_newer_token() {
        assert_eq!(check(&format!("{WRITE_WITH_TOKEN_2}2 invoke write [3 b]\n2 ok write")), "valid");
        assert_eq!(check(&format!("{WRITE_WITH_TOKEN_2}2 invoke write [2 b]\n2 ok write")), "valid");
        assert_eq!(check(&format!("{WRITE_WITH_TOKEN_2}2 invoke write [1 b]\n2 ok write")), "stale-token-accepted");
        assert_eq!(check(&format!("2 invoke write [1 b]\n{WRITE_WITH_TOKEN_2}2 ok write")), "valid");
        assert_eq!(check(&format!("{WRITE_WITH_TOKEN_2}2 invoke write [1 b]\n2 fail write")), "vacuous");
        assert_eq!(check("1 invoke write [2 a]\n1 info write\n2 invoke write [1 b]\n2 ok write"), "vacuous");
    }

    #[test]
    fn an_undecodable_token_does_not_hide_a_stale_write() {
        let (stale_write, undecodable_acquire) =
            ("2 invoke write [1 b]\n2 ok write\n", "3 invoke acquire\n3 ok acquire soon\n");
        assert_eq!(check(&format!("{undecodable_acquire}{WRITE_WITH_TOKEN_2}{stale_write}")), "stale-token-accepted");
        assert_eq!(check(&format!("{undecodable_acquire}{WRITE_WITH_TOKEN_2}")), "unknown");
        // After an undecodable acquisition, the process's earlier token no longer applies.
        let reacquire = "3 invoke acquire\n3 ok acquire 1\n".to_owned() + undecodable_acquire;
        assert_eq!(check(&format!("{reacquire}{WRITE_WITH_TOKEN_2}3 invoke write c\n3 ok write c")), "unknown");
    }

    #[test]
    fn a_token_reported_in_a_refusal_counts_as_seen() {
        let refused_write = "1 invoke write [2 a]\n1 info write\n2 invoke write [1 b]\n2 ok write {refused 2}\n";
        assert_eq!(check(&format!("{refused_write}2 invoke write [1 c]\n2 ok write")), "stale-token-accepted");
        let Verdict::Invalid(evidence) =
            Fencing.check(&parse_history(&format!("{refused_write}2 invoke write [1 c]\n2 ok write")))
        else {
            panic!("an older token is accepted")
        };
        assert_eq!(evidence[0].steps[0], "#2, process 2: write refused because the newest token is 2");
        assert_eq!(check(&format!("{refused_write}2 invoke write [1 c]\n2 ok write {{refused 2}}")), "valid");
        assert_eq!(
            check(&format!("{WRITE_WITH_TOKEN_2}{refused_write}3 invoke write [0 d]\n3 ok write {{refused 1}}")),
            "stale-token-accepted"
        );
    }

    #[test]
    fn a_refusal_must_not_name_the_token_of_another_lock() {
        for (lock, verdict) in [("x", "valid"), ("y", "bogus-refusal")] {
            let acquisitions =
                format!("1 invoke acquire x=nil\n1 ok acquire x=1\n2 invoke acquire {lock}=nil\n2 ok acquire {lock}=2");
            assert_eq!(check(&format!("{acquisitions}\n1 invoke write x=a\n1 ok write x={{refused 2}}")), verdict);
        }
    }

    #[test]
    fn a_refusal_needs_a_newer_token() {
        assert_eq!(check(&format!("{WRITE_WITH_TOKEN_2}2 invoke write [1 b]\n2 ok write {{refused 2}}")), "valid");
        assert_eq!(
            check(&format!("{WRITE_WITH_TOKEN_2}2 invoke write [2 b]\n2 ok write {{refused 2}}")),
            "bogus-refusal"
        );
    }

    #[test]
    fn a_write_without_a_token_uses_the_last_acquired_token() {
        let two_acquisitions =
            "1 invoke acquire\n1 ok acquire 1\n2 invoke acquire\n2 ok acquire 2\n2 invoke write b\n2 ok write b\n";
        assert_eq!(check(&format!("{two_acquisitions}1 invoke write a\n1 ok write a")), "stale-token-accepted");
        assert_eq!(check(&format!("{two_acquisitions}1 invoke write a\n1 ok write {{refused 2}}")), "valid");
        assert_eq!(
            check(&format!("{two_acquisitions}1 invoke write a\n1 ok write {{refused 1}}")),
            "stale-token-accepted bogus-refusal"
        );
        assert_eq!(check(&format!("{two_acquisitions}3 invoke write a\n3 ok write a")), "unknown");
    }

    #[test]
    fn every_acquisition_gets_a_newer_token() {
        let first_acquire = "1 invoke acquire\n1 ok acquire 5\n";
        assert_eq!(check(&format!("{first_acquire}2 invoke acquire\n2 ok acquire 6")), "valid");
        assert_eq!(check(&format!("{first_acquire}2 invoke acquire\n2 ok acquire 4")), "token-not-newer");
        assert_eq!(check(&format!("{first_acquire}2 invoke acquire\n2 ok acquire 5")), "token-not-newer");
        assert_eq!(check(&format!("2 invoke acquire\n{first_acquire}2 ok acquire 5")), "token-given-twice");
        assert_eq!(check(&format!("{first_acquire}2 invoke acquire\n2 ok acquire soon")), "unknown");
    }

    /// Returns whether the accepted writes have an order that respects real time and never decreases the token.
    fn has_valid_order(writes: &[TokenOp<'_>], placed_mask: u32, min_token: i64) -> bool {
        let is_remaining = |index: &usize| placed_mask >> index & 1 == 0;
        let can_go_next = |index: &usize| {
            let invoked_at = Some(writes[*index].operation.invoked_at());
            (0..writes.len()).filter(is_remaining).all(|other| writes[other].operation.completed_at() > invoked_at)
        };
        placed_mask.count_ones() as usize == writes.len()
            || (0..writes.len()).filter(is_remaining).filter(can_go_next).any(|index| {
                writes[index].token >= min_token
                    && has_valid_order(writes, placed_mask | 1 << index, writes[index].token)
            })
    }

    #[test]
    fn agrees_with_brute_force_on_random_histories() {
        let mut verdict_counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let mut rng = SplitMix(seed);
            let (mut lines, mut in_flight) = (String::new(), [None; 3]);
            for _ in 0..12 {
                let process = usize::try_from(rng.below(3)).unwrap();
                let token = rng.below(4);
                match in_flight[process].take() {
                    Some(token) => writeln!(lines, "{process} ok write [{token} a]").unwrap(),
                    None => writeln!(lines, "{process} invoke write [{} a]", in_flight[process].insert(token)).unwrap(),
                }
            }
            let history = parse_history(&lines);
            let is_valid = KeyHistories::from_history(&history)
                .unwrap()
                .by_key
                .values()
                .all(|key_history| has_valid_order(&key_history.write_tokens, 0, 0));
            assert_eq!(Fencing.check(&history).is_invalid(), !is_valid, "seed {seed}:\n{lines}");
            verdict_counts[usize::from(is_valid)] += 1;
        }
        assert!(
            random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 100),
            "{verdict_counts:?}"
        );
    }
}
