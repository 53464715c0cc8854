//! Combines the triggers of one failure into a finding.
//!
//! A *trigger* is a set of faults that causes a failure. It has the form of a [`Finding`], and the first trigger
//! represents its finding. Triggers that a known issue accepts are never combined with triggers that it does not accept.

use std::path::Path;

use super::finding::Finding;
use super::known_issues::KnownIssue;
use super::outcome::Outcome;
use crate::execution::directory::TRIGGERS_FILE;
use crate::untrusted;

/// The triggers that do not represent their finding, as stored in `triggers.json`.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
#[serde(transparent)]
pub struct OtherTriggers(pub(crate) Vec<Finding>);

impl OtherTriggers {
    /// Reads the triggers of the campaign in `dir`. A campaign of an older version has none.
    pub fn read(dir: &Path) -> OtherTriggers {
        untrusted::read_json(&dir.join(TRIGGERS_FILE)).unwrap_or_default()
    }

    pub(crate) fn of(&self, finding: &Finding, outcome: &Outcome) -> Vec<&Finding> {
        let known_issues: Vec<KnownIssue> = outcome.accepted.iter().map(|report| report.accepted.clone()).collect();
        self.0.iter().filter(|trigger| is_same_finding(trigger, finding, &known_issues)).collect()
    }

    /// Lists the other triggers of `finding`, as in `also under power-loss (2 runs); stop (1 run)`.
    pub fn describe(&self, finding: &Finding, outcome: &Outcome) -> Option<String> {
        let triggers: Vec<String> = self.of(finding, outcome).into_iter().map(describe_trigger).collect();
        (!triggers.is_empty()).then(|| format!("also under {}", triggers.join("; ")))
    }
}

pub(crate) fn describe_trigger(trigger: &Finding) -> String {
    let note = if trigger.shrunk.is_none() { ", not shrunk" } else { "" };
    format!("{} ({}{note})", trigger.faults(), crate::report::format_count(trigger.runs, "run"))
}

/// Returns whether two triggers have the same signature, and are accepted by the same known issues.
pub(crate) fn is_same_finding(first: &Finding, second: &Finding, known_issues: &[KnownIssue]) -> bool {
    first.signature == second.signature
        && known_issues.iter().all(|issue| issue.matches(first) == issue.matches(second))
}

/// Returns the findings, whose counts include all of their triggers, and the other triggers.
pub(crate) fn combine(triggers: Vec<Finding>, known_issues: &[KnownIssue]) -> (Vec<Finding>, OtherTriggers) {
    let mut findings: Vec<Finding> = Vec::new();
    let mut others = Vec::new();
    for trigger in triggers {
        let Some(finding) = findings.iter_mut().find(|finding| is_same_finding(finding, &trigger, known_issues)) else {
            findings.push(trigger);
            continue;
        };
        finding.runs += trigger.runs;
        for (operation, first_run) in &trigger.shown_by {
            finding.shown_by.entry(operation.clone()).or_insert_with(|| first_run.clone());
        }
        others.push(trigger);
    }
    (findings, OtherTriggers(others))
}
