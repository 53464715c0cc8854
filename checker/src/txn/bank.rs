//! Checks the bank workload. Transfers only move money, so every snapshot must have the same total. No balance may be
//! negative or missing, and no account may appear that was not in the first snapshot.

use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::linearizable::split_map;
use crate::{Checker, Evidence, History, Value, Verdict};

/// Checks the snapshots in a bank history. A `read` returns either a map from account to balance or a list of balances.
/// `transfer` operations are ignored.
#[derive(Clone, Debug, Default)]
pub struct Bank {
    /// The total that every snapshot must have. Defaults to the total of the first snapshot.
    pub total: Option<i64>,
    /// The accounts that exist. Defaults to the accounts in the first snapshot.
    pub accounts: Option<BTreeSet<Value>>,
    /// Whether accounts may be overdrawn.
    pub allow_negative: bool,
}

/// The maximum number of accounts in a range such as `0..9`.
const MAX_ACCOUNTS: i64 = 1_000_000;

/// A summary of the balances returned by one read.
#[derive(Default)]
struct Snapshot<'h> {
    accounts: BTreeSet<&'h Value>,
    total: i128,
    /// The first account with a negative balance, and that balance.
    first_negative: Option<(&'h Value, i64)>,
    /// The first account whose balance is nil.
    first_nil_account: Option<&'h Value>,
}

impl<'h> Snapshot<'h> {
    /// Parses the response to a read. Returns the reason if the response is not a valid snapshot.
    fn parse(response: &'h Value) -> Result<Snapshot<'h>, String> {
        let mut snapshot = Snapshot::default();
        for (account, balance) in response.as_map().ok_or_else(|| format!("{response} is not a map of balances"))? {
            snapshot.accounts.insert(account);
            match balance {
                Value::Nil => snapshot.first_nil_account = snapshot.first_nil_account.or(Some(account)),
                Value::Int(balance) => {
                    snapshot.total += i128::from(*balance);
                    let negative_balance = (*balance < 0).then_some((account, *balance));
                    snapshot.first_negative = snapshot.first_negative.or(negative_balance);
                }
                other => return Err(format!("account {account} holds {other}, which is not an integer")),
            }
        }
        Ok(snapshot)
    }
}

/// The total and accounts that every snapshot is checked against.
struct Baseline<'h> {
    total: i128,
    /// The index of the read that established the total, or `None` if the total was configured.
    established_by: Option<u64>,
    accounts: BTreeSet<&'h Value>,
}

impl Bank {
    /// Parses the model parameters that accompany published histories. `text` is empty, a total, or a map such as
    /// `{:total-amount 100, :accounts 0..9, :negative-balances? true}`. Returns `None` for any other input.
    pub(crate) fn from_description(text: &str) -> Option<Bank> {
        let mut bank = Bank::default();
        let text = text.trim();
        if matches!(text, "" | "nil") {
            return Some(bank);
        }
        if let Ok(total) = text.parse() {
            return Some(Bank { total: Some(total), ..bank });
        }
        for [name, value] in split_map(text)? {
            match name {
                ":total-amount" => bank.total = Some(value.parse().ok()?),
                ":negative-balances?" => bank.allow_negative = value.parse().ok()?,
                ":accounts" => {
                    let (first, last) = value.split_once("..")?;
                    let (first, last): (i64, i64) = (first.parse().ok()?, last.parse().ok()?);
                    let is_within_limit = last.checked_sub(first).is_some_and(|size| size < MAX_ACCOUNTS);
                    // Accept each account as a string too, because JSON keys are always strings.
                    let int_and_string_keys = |account: i64| [Value::Int(account), Value::text(account.to_string())];
                    bank.accounts =
                        Some(is_within_limit.then(|| (first..=last).flat_map(int_and_string_keys).collect())?);
                }
                _ => return None,
            }
        }
        Some(bank)
    }

    /// Returns the name and summary of the most severe anomaly in a snapshot, if any.
    fn find_anomaly(
        &self,
        read_index: u64,
        snapshot: &Snapshot<'_>,
        expected: &Baseline<'_>,
    ) -> Option<(&'static str, String)> {
        let total = snapshot.total;
        if let Some(account) = snapshot.accounts.difference(&expected.accounts).next() {
            let summary = format!("snapshot #{read_index} includes account {account}, which does not exist");
            Some(("unexpected-key", summary))
        } else if let Some(account) = snapshot.first_nil_account {
            Some(("nil-balance", format!("snapshot #{read_index} has no balance for account {account}")))
        } else if total != expected.total {
            let source_note = expected.established_by.map_or_else(String::new, |first| format!(" seen in #{first}"));
            Some((
                "wrong-total",
                format!("snapshot #{read_index} totals {total} instead of {}{source_note}", expected.total),
            ))
        } else {
            let (account, balance) = snapshot.first_negative.filter(|_| !self.allow_negative)?;
            Some((
                "negative-value",
                format!("snapshot #{read_index} has the negative balance {balance} in account {account}"),
            ))
        }
    }
}

impl Checker for Bank {
    fn name(&self) -> &'static str {
        "bank"
    }

    fn check(&self, history: &History) -> Verdict {
        let configured_accounts = self.accounts.as_ref().map(|accounts| accounts.iter().collect());
        let operations = try_verdict!(history.operations());
        let (mut expected, mut violations, mut parse_error) = (None, Vec::new(), None);
        let read_operations = operations.iter().filter(|operation| operation.f() == "read");
        let responses: Vec<(u64, Cow<'_, Value>)> = read_operations
            .filter_map(|operation| Some((operation.index(), balances_by_account(operation.response()?))))
            .collect();
        for (read_index, response) in &responses {
            let read_index = *read_index;
            let snapshot = match Snapshot::parse(response) {
                Ok(snapshot) => snapshot,
                Err(reason) => {
                    parse_error = parse_error.or(Some(format!("read #{read_index}: {reason}")));
                    continue;
                }
            };
            let expected = expected.get_or_insert_with(|| Baseline {
                total: self.total.map_or(snapshot.total, i128::from),
                established_by: self.total.is_none().then_some(read_index),
                accounts: configured_accounts.clone().unwrap_or_else(|| snapshot.accounts.clone()),
            });
            if let Some((anomaly, summary)) = self.find_anomaly(read_index, &snapshot, expected) {
                let baseline_read = expected
                    .established_by
                    .filter(|baseline_read| anomaly == "wrong-total" && *baseline_read != read_index);
                let evidence = Evidence::new(anomaly, &Value::Nil, baseline_read.into_iter().chain([read_index]));
                violations.push(Evidence {
                    summary,
                    steps: vec![format!("#{read_index} returned {response}")],
                    ..evidence
                });
            }
        }
        Verdict::from_violations(violations, parse_error, || {
            Verdict::vacuous_if(expected.is_none(), "no snapshot was read")
        })
    }
}

/// Converts a list of balances to a map with the accounts 0, 1, 2, and so on. Other values are returned unchanged.
fn balances_by_account(response: &Value) -> Cow<'_, Value> {
    match response {
        Value::List(balances) => Cow::Owned(Value::map((0..).map(Value::Int).zip(balances.iter().cloned()))),
        response => Cow::Borrowed(response),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    const HISTORY_PREFIX: &str = "0 invoke read\n0 ok read {a 10 b 0}\n0 invoke read\n0 ok read ";

    #[test]
    fn every_snapshot_has_the_same_total() {
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{HISTORY_PREFIX}{{a 4 b 6}}")), "valid");
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{HISTORY_PREFIX}{{a 4 b 5}}")), "wrong-total");
        let total_of_eleven = Bank { total: Some(11), ..Bank::default() };
        assert_eq!(check_and_summarize(&total_of_eleven, &format!("{HISTORY_PREFIX}{{a 5 b 6}}")), "wrong-total");
        assert_eq!(check_and_summarize(&Bank::default(), "0 invoke read\n0 info read"), "vacuous");
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{HISTORY_PREFIX}7")), "unknown");
        assert_eq!(
            check_and_summarize(&Bank::default(), "0 invoke read\n0 ok read [5 5]\n0 invoke read\n0 ok read [5 4]"),
            "wrong-total"
        );
        assert_eq!(
            check_and_summarize(&Bank::default(), "0 invoke read\n0 ok read [5 5]\n0 invoke read\n0 ok read [4 6]"),
            "valid"
        );
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{HISTORY_PREFIX}{{a 10 b nil}}")), "nil-balance");
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{HISTORY_PREFIX}{{a 10 c 0}}")), "unexpected-key");
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{HISTORY_PREFIX}{{a 10}}")), "valid");
    }

    #[test]
    fn rejects_overdrafts_unless_allowed() {
        let lines = format!("{HISTORY_PREFIX}{{a 11 b -1}}");
        assert_eq!(check_and_summarize(&Bank::default(), &lines), "negative-value");
        assert_eq!(check_and_summarize(&Bank { allow_negative: true, ..Bank::default() }, &lines), "valid");
    }

    #[test]
    fn a_malformed_response_does_not_hide_a_wrong_total() {
        let (wrong_total, malformed_read) =
            (format!("{HISTORY_PREFIX}{{a 4 b 5}}\n"), "1 invoke read\n1 ok read soon\n");
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{wrong_total}{malformed_read}")), "wrong-total");
        assert_eq!(check_and_summarize(&Bank::default(), &format!("{malformed_read}{wrong_total}")), "wrong-total");
        assert_eq!(check_and_summarize(&Bank::default(), malformed_read), "unknown");
    }

    #[test]
    fn parses_published_model_parameters() {
        let check_with = |text: &str| {
            Bank::from_description(text)
                .map(|bank| check_and_summarize(&bank, &format!("{HISTORY_PREFIX}{{a 10 b 0}}")))
        };
        assert_eq!(check_with("10").as_deref(), Some("valid"));
        assert_eq!(check_with("{:total-amount 11}").as_deref(), Some("wrong-total wrong-total"));
        assert_eq!(check_with("{:total-amount 10, :accounts 0..9}").as_deref(), Some("unexpected-key unexpected-key"));
        assert_eq!(check_with("{:total-amount}"), None);
        assert_eq!(check_with("{:accounts 0..9999999999999}"), None);
    }
}
