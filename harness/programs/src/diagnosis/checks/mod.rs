//! Turns the results of an application's checks and assertions into verdicts.
//!
//! The signature of a failed check is `SYSTEM/KIND/NAME`, such as `shop/always/stock-is-never-negative`.
//!
//! | Module | Purpose |
//! |---|---|
//! | `blind_spots` | Decides whether a rule could have reported a regression test's bug. |
//! | [`describe`] | Contains the text templates for violations. |
//! | [`goals`] | Tracks the conditions that must be true at least once in a batch of runs. |
//! | `related` | Finds the operations that touched the offending rows. |

pub mod blind_spots;
pub mod describe;
pub mod goals;
mod related;
#[cfg(test)]
mod tests;

use netsplit_checker::{Evidence, Operation, Verdict};
use netsplit_core::judge::CheckerResult;
use netsplit_core::recording::Recording;
use sha2::{Digest, Sha256};

pub use self::related::request_mentions;
use crate::diagnosis::records::checks::{CheckKind, CheckRecord, CheckViolation, Inconclusive};
use netsplit_core::plan::logins::Logins;

/// The maximum length of the readable part of an anomaly name.
const MAX_ANOMALY_CHARS: usize = 60;

/// Returns the name of the checker that reports the checks of this kind.
pub fn checker_name(kind: CheckKind) -> &'static str {
    match kind {
        CheckKind::Always | CheckKind::AlwaysOrUnreachable => "always",
        CheckKind::Eventually => "eventually",
        CheckKind::Sometimes => "sometimes",
        CheckKind::Reachable => "reachable",
        CheckKind::Unreachable => "unreachable",
    }
}

/// Converts the name of a check to the last part of its signature, which is safe in paths and commands.
///
/// The result consists of lowercase ASCII words with hyphens between them. It ends with a hash of the name if the
/// conversion dropped a letter, a digit or a comparison operator.
pub fn anomaly_name(check_name: &str) -> String {
    let words: Vec<&str> = check_name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|w| !w.is_empty()).collect();
    let mut name = words.join("-").to_ascii_lowercase();
    let is_dropped = |c: char| (c.is_alphanumeric() && !c.is_ascii()) || "<=>".contains(c);
    if name.is_empty() || name.len() > MAX_ANOMALY_CHARS || check_name.contains(is_dropped) {
        name.truncate(MAX_ANOMALY_CHARS);
        let hash = hex::encode(Sha256::digest(check_name));
        name = format!("{}-{}", name.trim_end_matches('-'), &hash[..8]).trim_start_matches('-').into();
    }
    name
}

/// Returns whether a violation of the check with this kind and name has `signature`.
pub fn is_reported_as(kind: CheckKind, name: &str, signature: &netsplit_core::judge::Signature) -> bool {
    checker_name(kind) == signature.checker && anomaly_name(name) == signature.anomaly
}

/// Returns the failed check that the checker `checker` reported as `evidence`, or `None` for any other finding.
pub fn find_violation<'r>(
    recording: &'r Recording,
    checker: &str,
    evidence: &Evidence,
) -> Option<(&'r CheckRecord, &'r CheckViolation)> {
    let mut candidates = violations(recording).into_iter();
    candidates
        .find(|(record, _)| checker_name(record.kind) == checker && anomaly_name(&record.name) == evidence.anomaly)
}

/// Returns the failed checks, earliest first.
fn violations(recording: &Recording) -> Vec<(&CheckRecord, &CheckViolation)> {
    let records = recording.checks().records.iter();
    let mut violations: Vec<_> = records.filter_map(|record| Some((record, record.violation.as_ref()?))).collect();
    violations.sort_by_key(|(_, violation)| violation.at);
    violations
}

/// Returns the reason if a mistake in a check ended the run.
pub(super) fn find_misconfiguration(recording: &Recording) -> Option<String> {
    recording.checks().records.iter().find_map(|record| match &record.inconclusive {
        Some(reason @ Inconclusive::Misconfigured(_)) => Some(describe::inconclusive_reason(record, reason)),
        _ => None,
    })
}

/// Returns one result for each kind of check that can decide the verdict of a single run.
pub(super) fn check_records(
    recording: &Recording,
    operations: &[Operation<'_>],
    logins: &Logins,
    has_faults: bool,
) -> Vec<CheckerResult> {
    let violations = violations(recording);
    let result_for = |checker: &str| {
        let is_reported = |record: &CheckRecord| checker_name(record.kind) == checker;
        let mut evidence: Vec<Evidence> = Vec::new();
        for (record, violation) in violations.iter().filter(|(record, _)| is_reported(record)) {
            // Assertions with similar names can share a signature, and a report finds only the first of them.
            let anomaly = anomaly_name(&record.name);
            if evidence.iter().all(|earlier| earlier.anomaly != anomaly) {
                let observed = describe::violation(recording.checks(), record, violation, has_faults);
                evidence.push(Evidence {
                    anomaly,
                    summary: format!("{} failed. {observed}", describe::subject(record)),
                    steps: describe::details(&violation.observation),
                    ..related::find(operations, logins, violation)
                });
            }
        }
        let mut records = recording.checks().records.iter().filter(|record| is_reported(record)).peekable();
        records.peek()?;
        let vacuous =
            records.find_map(|record| Some(describe::inconclusive_reason(record, record.inconclusive.as_ref()?)));
        // A single run cannot pass or fail a `sometimes` check.
        if checker == checker_name(CheckKind::Sometimes) && vacuous.is_none() {
            return None;
        }
        let verdict = if evidence.is_empty() { Verdict::Valid { vacuous } } else { Verdict::Invalid(evidence) };
        Some(CheckerResult { checker: checker.into(), verdict })
    };
    let kinds = [CheckKind::Always, CheckKind::Unreachable, CheckKind::Eventually, CheckKind::Sometimes];
    kinds.into_iter().map(checker_name).filter_map(result_for).collect()
}
