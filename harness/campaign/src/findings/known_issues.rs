//! Known issues: findings that a project has accepted until a given date. They are reported, but do not fail a
//! campaign.
//!
//! ```toml
//! [[finding]]
//! signature = "store/linearizable/stale-read"  # as shown in the campaign summary
//! under = ["partition"]                        # only if it needs some of these faults (default: any)
//! operations = ["read"]                        # only if no other operation is affected (default: any)
//! reason = "reads skip the quorum, to be fixed in the new client"
//! until = 2027-03-01
//! ```

use std::collections::BTreeSet;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::finding::{Finding, FirstRun};
use crate::judge::Signature;
use crate::suggestions::{find_line_with_string, resolve_fault_alias, unknown_name_message};
use crate::{CampaignError, Result, builtin, date, untrusted};

/// The default known-issues file, which is read if it exists.
pub const DEFAULT_FILE: &str = "netsplit-accepted.toml";

/// The maximum size of the file, which is enough for a few thousand entries.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// An entry in the known-issues file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KnownIssue {
    /// The system, checker and anomaly, such as `store/linearizable/stale-read`.
    pub signature: String,
    /// The fault families that the entry covers, or `None` for any faults. A finding matches if it needs a non-empty
    /// subset of these families. A finding that needs no fault is more severe, and does not match a non-empty set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub under: Option<BTreeSet<String>>,
    /// The operations that are allowed to have anomalies, or `None` for any operation. For example, accepting stale
    /// reads does not accept lost updates. For a crash, these are the names of services.
    #[serde(default, alias = "services", skip_serializing_if = "Option::is_none")]
    pub operations: Option<BTreeSet<String>>,
    /// The reason that the issue is accepted.
    pub reason: String,
    /// The last day on which the issue is accepted, such as `2027-03-01`.
    #[serde(deserialize_with = "date::deserialize")]
    pub until: String,
}

/// The status of a known issue in a campaign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum KnownIssueState {
    /// The issue occurred, and does not fail the campaign.
    Known,
    /// The issue occurred after its expiration date.
    Expired,
    /// The issue did not occur.
    Gone,
}

/// A known issue and its status in a campaign.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownIssueReport {
    /// The entry from the known-issues file.
    #[serde(flatten)]
    pub accepted: KnownIssue,
    /// The status of the issue in this campaign.
    pub state: KnownIssueState,
    /// The number of runs in which the issue occurred.
    pub runs: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct KnownIssuesFile {
    /// The `[[finding]]` entries of the file.
    #[serde(default)]
    finding: Vec<KnownIssue>,
}

/// Reads the known issues from the file at `path`.
pub fn read(path: &Path) -> Result<Vec<KnownIssue>> {
    let text = untrusted::read_text(path, MAX_FILE_BYTES).map_err(|error| CampaignError::at(path, error))?;
    parse(&text).map_err(|error| CampaignError::at(path, error))
}

/// Parses the file, and replaces the aliases in `fault_names` with the names of their fault families.
fn parse(text: &str) -> Result<Vec<KnownIssue>, String> {
    let mut file: KnownIssuesFile = toml::from_str(text).map_err(|error| untrusted::format_toml_error(text, &error))?;
    let families = builtin::fault_families();
    for fault_names in file.finding.iter_mut().filter_map(|finding| finding.under.as_mut()) {
        *fault_names = fault_names.iter().map(|name| resolve_fault_alias(name).to_owned()).collect();
        if let Some(name) = fault_names.iter().find(|name| !families.contains(&name.as_str())) {
            let line = find_line_with_string(text, name).unwrap_or(1);
            let reason =
                unknown_name_message(("fault family", "fault families"), &untrusted::sanitize(name, 80), &families);
            return Err(format!("line {line}: {reason}"));
        }
    }
    Ok(file.finding)
}

impl KnownIssue {
    /// Returns `true` if this entry covers the finding.
    pub fn matches(&self, finding: &Finding) -> bool {
        self.covers(&finding.signature, &finding.families) && self.unaccepted_operations(finding).next().is_none()
    }

    pub(crate) fn has_signature(&self, signature: &Signature) -> bool {
        self.signature == signature.to_string()
    }

    /// Returns whether the entry has this signature and has not expired.
    pub(crate) fn tracks(&self, signature: &Signature) -> bool {
        self.has_signature(signature) && self.until >= date::today()
    }

    /// Returns whether the entry accepts this failure under these faults.
    pub(crate) fn covers(&self, signature: &Signature, families: &BTreeSet<String>) -> bool {
        let covers_families =
            |accepted: &BTreeSet<String>| families.is_subset(accepted) && (accepted.is_empty() || !families.is_empty());
        self.has_signature(signature) && self.under.as_ref().is_none_or(covers_families)
    }

    /// Returns the finding's anomalous operations that this entry does not accept, each with the first run in which it
    /// occurred.
    pub fn unaccepted_operations<'a>(
        &'a self,
        finding: &'a Finding,
    ) -> impl Iterator<Item = (&'a String, &'a FirstRun)> {
        let is_unaccepted = |operation: &String| {
            self.operations.as_ref().is_some_and(|accepted_operations| !accepted_operations.contains(operation))
        };
        finding.shown_by.iter().filter(move |(operation, _)| is_unaccepted(operation))
    }

    /// Returns the status of this entry for the given findings and date.
    pub fn evaluate(&self, findings: &[Finding], today: &str) -> KnownIssueReport {
        let matching_findings = findings.iter().filter(|finding| self.matches(finding));
        let runs = matching_findings.clone().map(|finding| finding.runs).sum();
        let state = match matching_findings.count() {
            0 => KnownIssueState::Gone,
            _ if self.until.as_str() < today => KnownIssueState::Expired,
            _ => KnownIssueState::Known,
        };
        KnownIssueReport { accepted: self.clone(), state, runs }
    }
}

impl KnownIssueReport {
    /// Formats the entry, such as `store/linearizable/stale-read, accepted until 2027-03-01 (reason)`.
    pub fn describe(&self) -> String {
        let KnownIssue { signature, until, reason, .. } = &self.accepted;
        let status = if self.state == KnownIssueState::Expired { "was accepted" } else { "accepted" };
        format!("{signature}, {status} until {until} ({reason})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::specification::cell::Cell;

    fn first_run() -> FirstRun {
        FirstRun { number: 0, cell: Cell::new("store", "register", "partition"), seed: 0 }
    }

    fn finding(anomaly: &str, families: &[&str], runs: u64) -> Finding {
        Finding {
            signature: Signature { system: "store".into(), checker: "linearizable".into(), anomaly: anomaly.into() },
            families: families.iter().map(|family| (*family).to_owned()).collect(),
            runs,
            first: first_run(),
            shown_by: [("read".to_owned(), first_run())].into(),
            shrunk: None,
            not_shrunk: None,
            folder: None,
        }
    }

    #[test]
    fn state_is_known_expired_or_gone() {
        let file: KnownIssuesFile = toml::from_str(
            "[[finding]]\nsignature = \"store/linearizable/stale-read\"\nunder = [\"partition\"]\nreason = \"why\"\nuntil = 2027-03-01\n",
        )
        .expect("the TOML is valid");
        let known_issue = &file.finding[0];
        let state_for = |findings: &[Finding], today: &str| known_issue.evaluate(findings, today).state;
        let stale_reads = [finding("stale-read", &["partition"], 3)];
        assert_eq!(
            (state_for(&stale_reads, "2027-03-01"), state_for(&stale_reads, "2027-03-02")),
            (KnownIssueState::Known, KnownIssueState::Expired)
        );
        assert_eq!(state_for(&[finding("lost", &["partition"], 3)], "2027-01-01"), KnownIssueState::Gone);
        let with_crash = [finding("stale-read", &["crash", "partition"], 3)];
        assert_eq!(state_for(&with_crash, "2027-01-01"), KnownIssueState::Gone, "the entry does not list crash");
        let broader_entry =
            KnownIssue { under: Some(["crash".into(), "partition".into()].into()), ..known_issue.clone() };
        assert!(
            broader_entry.matches(&stale_reads[0]) && broader_entry.matches(&with_crash[0]),
            "any nonempty subset of the faults matches"
        );
        let without_faults = [finding("stale-read", &[], 3)];
        assert_eq!(
            state_for(&without_faults, "2027-01-01"),
            KnownIssueState::Gone,
            "a failure without faults is a different finding"
        );
    }

    #[test]
    fn accepting_stale_reads_does_not_accept_a_stale_cas() {
        let text = "[[finding]]\nsignature = \"store/linearizable/stale-read\"\noperations = [\"read\"]\nreason = \"why\"\nuntil = 2027-03-01\n";
        let file: KnownIssuesFile = toml::from_str(text).expect("the TOML is valid");
        let mut finding = finding("stale-read", &[], 1);
        assert!(file.finding[0].matches(&finding));
        finding.shown_by.insert("cas".into(), first_run());
        assert!(!file.finding[0].matches(&finding));
        assert_eq!(
            file.finding[0]
                .unaccepted_operations(&finding)
                .map(|(operation, _)| operation.as_str())
                .collect::<Vec<_>>(),
            ["cas"]
        );
    }

    #[test]
    fn accepts_fault_aliases_and_suggests_spellings() {
        let parse_with_line = |extra_line: &str| {
            parse(&format!("[[finding]]\nsignature = 'a/b/c'\nreason = 'r'\nuntil = 2027-03-01\n{extra_line}"))
        };
        assert_eq!(
            parse_with_line("under = ['kill']").expect("`kill` is an alias"),
            parse_with_line("under = ['crash']").expect("it is valid")
        );
        for (extra_line, expected) in
            [("under = ['partiton']", "partition"), ("faults = []", "under"), ("expires = 1", "until")]
        {
            let error = parse_with_line(extra_line).expect_err(extra_line);
            assert!(
                error.starts_with("line 5: ") && error.contains(&format!("(did you mean `{expected}`?)")),
                "{error}"
            );
        }
    }

    #[test]
    fn rejects_an_invalid_date() {
        for until in ["\"soon\"", "\"2027-3-1\"", "2027-13-01", "\"2027-02-30\""] {
            let text = format!("[[finding]]\nsignature = \"a/b/c\"\nreason = \"why\"\nuntil = {until}\n");
            assert!(toml::from_str::<KnownIssuesFile>(&text).is_err(), "{until}");
        }
        assert!(crate::date::parse_date(&crate::date::today()).is_ok());
    }
}
