//! Decides whether a rule or an assertion could have reported the bug of a regression test.

use netsplit_core::judge::signature::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::regressions::RuleStatus;
use netsplit_core::untrusted::sanitize;

use super::describe::inconclusive_reason;
use super::{checker_name, is_reported_as};
use crate::config_types::ProgramPlan;
use crate::diagnosis::records::checks::{CheckKind, CheckRecord, Inconclusive};

/// Returns what the rule behind `signature` could see in `trial`.
pub fn rule_status(trial: &Trial, signature: &Signature) -> RuleStatus {
    let mut records = trial.recording.checks().records.iter();
    let Some(rule) = records.find(|record| is_reported_as(record.kind, &record.name, signature)) else {
        return RuleStatus { blind_spot: describe_missing_rule(trial, signature), ..RuleStatus::default() };
    };

    RuleStatus {
        exists: true,
        doubt: rule.inconclusive.as_ref().map(|reason| inconclusive_reason(rule, reason)),
        blind_spot: find_blind_spot(trial, rule, signature),
    }
}

fn find_blind_spot(trial: &Trial, rule: &CheckRecord, signature: &Signature) -> Option<String> {
    match &rule.inconclusive {
        Some(Inconclusive::NothingAcknowledged(action)) if trial.case.requests().all(|(_, op)| op.f != *action) => {
            Some(format!("the rule now checks `{}`, which the test does not send", sanitize(action, 200)))
        }
        // The control run decides whether the rule can see data.
        Some(Inconclusive::NoData { .. } | Inconclusive::NothingAcknowledged(_)) => None,
        Some(reason) => Some(inconclusive_reason(rule, reason)),
        None if rule.evaluation_count == 0 && rule.kind == CheckKind::Always => {
            Some(format!("`{}` was not evaluated", signature.anomaly))
        }
        None => None,
    }
}

fn describe_missing_rule(trial: &Trial, signature: &Signature) -> Option<String> {
    if ["always", "eventually"].contains(&signature.checker.as_str()) && trial.case.test_commands().is_none() {
        return Some(format!("no rule or assertion is named `{}`", signature.anomaly));
    }

    // An assertion that must not be reached also disappears when its bug is fixed, unless it is declared.
    if signature.checker == checker_name(CheckKind::Unreachable) {
        let other = trial.signatures().into_iter().find(|other| other.checker == signature.checker)?;
        return Some(format!("no assertion is named `{}`, but `{}` fails", signature.anomaly, other.anomaly));
    }

    None
}
