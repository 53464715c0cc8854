//! Findings that a project knows and has accepted for a while: they are reported, and don't fail a campaign.
//!
//! ```toml
//! [[finding]]
//! signature = "store/linearizable/stale-read"     # as a campaign's summary names it
//! under = ["partition"]                            # only where it needs some of these faults; under any, if left out
//! operations = ["read"]                            # only while no other operation is wrong; whatever is, if left out
//! reason = "reads skip the quorum, to be mended with the new client"
//! until = 2027-03-01
//! ```

use std::collections::BTreeSet;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::CampaignError;
use super::findings::{Finding, First};
use crate::builtin;
use crate::date;
use crate::unknown::{line_of_string, resolve_fault_alias, unknown_name};
use crate::untrusted;

/// The file that is read where none is named, if it is there.
pub const FILE: &str = "netsplit-accepted.toml";

/// The largest file that is read, in bytes: some thousand findings.
const LARGEST_BYTES: u64 = 1 << 20;

/// A finding that is accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Accepted {
    /// System, checker and anomaly: `store/linearizable/stale-read`.
    pub signature: String,
    /// The families of faults of which it needs some; any, if left out. What needs no fault is worse, and another finding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub under: Option<BTreeSet<String>>,
    /// What the operations ask that can't be explained; anything, if left out. Who accepts stale reads has not accepted lost updates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operations: Option<BTreeSet<String>>,
    /// Why it is accepted.
    pub reason: String,
    /// The last day on which it is, as `2027-03-01`.
    #[serde(deserialize_with = "date::deserialize")]
    pub until: String,
}

/// What became of an accepted finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum State {
    /// It was seen, and fails nothing.
    Known,
    /// It was seen, and is accepted no more.
    Expired,
    /// It was not seen.
    Gone,
}

/// An accepted finding, and what became of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    /// What the file says.
    #[serde(flatten)]
    pub accepted: Accepted,
    /// What the campaign says.
    pub state: State,
    /// In how many runs it was seen.
    pub runs: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    finding: Vec<Accepted>,
}

/// The findings that the file at `path` accepts.
pub fn read(path: &Path) -> Result<Vec<Accepted>, CampaignError> {
    let refused = |error: &dyn std::fmt::Display| CampaignError::Unusable(format!("{}: {error}", path.display()));
    let text = untrusted::text(path, LARGEST_BYTES).map_err(|error| refused(&error))?;
    parse(&text).map_err(|error| refused(&error))
}

/// Parses the file, and replaces the aliases in `under` with the names of their fault families.
fn parse(text: &str) -> Result<Vec<Accepted>, String> {
    let mut file: File = toml::from_str(text).map_err(|error| untrusted::toml_error(text, &error))?;
    let families = builtin::fault_families();
    for under in file.finding.iter_mut().filter_map(|finding| finding.under.as_mut()) {
        *under = under.iter().map(|name| resolve_fault_alias(name).to_owned()).collect();
        if let Some(name) = under.iter().find(|name| !families.contains(&name.as_str())) {
            let line = line_of_string(text, name).unwrap_or(1);
            let reason = unknown_name(("fault family", "fault families"), &untrusted::shown(name, 80), &families);
            return Err(format!("line {line}: {reason}"));
        }
    }
    Ok(file.finding)
}

impl Accepted {
    /// Whether it is this finding.
    pub fn is(&self, finding: &Finding) -> bool {
        let is_within = |under: &BTreeSet<String>| {
            finding.families.is_subset(under) && (under.is_empty() || !finding.families.is_empty())
        };
        let is_under = self.under.as_ref().is_none_or(is_within);
        self.signature == finding.signature.to_string() && is_under && self.others(finding).next().is_none()
    }

    /// What is wrong in a finding beside the operations that are accepted, and where it was first.
    pub fn others<'a>(&'a self, finding: &'a Finding) -> impl Iterator<Item = (&'a String, &'a First)> {
        let is_other = |operation: &String| self.operations.as_ref().is_some_and(|known| !known.contains(operation));
        finding.shown_by.iter().filter(move |(operation, _)| is_other(operation))
    }

    /// What became of it among these findings, on a day.
    pub fn seen(&self, findings: &[Finding], today: &str) -> Seen {
        let own = findings.iter().filter(|finding| self.is(finding));
        let runs = own.clone().map(|finding| finding.runs).sum();
        let state = match own.count() {
            0 => State::Gone,
            _ if self.until.as_str() < today => State::Expired,
            _ => State::Known,
        };
        Seen { accepted: self.clone(), state, runs }
    }
}

impl Seen {
    /// `store/linearizable/stale-read, accepted until 2027-03-01 (reason)`
    pub fn describe(&self) -> String {
        let Accepted { signature, until, reason, .. } = &self.accepted;
        let was = if self.state == State::Expired { "was accepted" } else { "accepted" };
        format!("{signature}, {was} until {until} ({reason})")
    }
}

#[cfg(test)]
mod tests {
    use super::super::findings::First;
    use super::*;
    use crate::cell::Cell;
    use crate::judge::signature::Signature;

    fn first() -> First {
        First { number: 0, cell: Cell::new("store", "register", "partition"), seed: 0 }
    }

    fn finding(anomaly: &str, families: &[&str], runs: u64) -> Finding {
        Finding {
            signature: Signature { system: "store".into(), checker: "linearizable".into(), anomaly: anomaly.into() },
            families: families.iter().map(|family| (*family).to_owned()).collect(),
            runs,
            first: first(),
            shown_by: [("read".to_owned(), first())].into(),
            shrunk: None,
            not_shrunk: None,
            folder: None,
        }
    }

    #[test]
    fn a_finding_is_known_until_its_day_and_gone_where_it_is_not_seen() {
        let file: File = toml::from_str(
            "[[finding]]\nsignature = \"store/linearizable/stale-read\"\nunder = [\"partition\"]\nreason = \"why\"\nuntil = 2027-03-01\n",
        )
        .expect("the TOML is valid");
        let accepted = &file.finding[0];
        let state = |findings: &[Finding], today: &str| accepted.seen(findings, today).state;
        let seen = [finding("stale-read", &["partition"], 3)];
        assert_eq!((state(&seen, "2027-03-01"), state(&seen, "2027-03-02")), (State::Known, State::Expired));
        assert_eq!(state(&[finding("lost", &["partition"], 3)], "2027-01-01"), State::Gone);
        let under_a_crash = [finding("stale-read", &["crash", "partition"], 3)];
        assert_eq!(state(&under_a_crash, "2027-01-01"), State::Gone, "the entry does not list crash");
        let either = Accepted { under: Some(["crash".into(), "partition".into()].into()), ..accepted.clone() };
        assert!(either.is(&seen[0]) && either.is(&under_a_crash[0]), "any nonempty subset of the faults matches");
        let without_faults = [finding("stale-read", &[], 3)];
        assert_eq!(
            state(&without_faults, "2027-01-01"),
            State::Gone,
            "a failure without faults is a different finding"
        );
    }

    #[test]
    fn who_accepts_stale_reads_has_not_accepted_an_update_on_a_stale_value() {
        let text = "[[finding]]\nsignature = \"store/linearizable/stale-read\"\noperations = [\"read\"]\nreason = \"why\"\nuntil = 2027-03-01\n";
        let file: File = toml::from_str(text).expect("the TOML is valid");
        let mut finding = finding("stale-read", &[], 1);
        assert!(file.finding[0].is(&finding));
        finding.shown_by.insert("cas".into(), first());
        assert!(!file.finding[0].is(&finding));
        assert_eq!(
            file.finding[0].others(&finding).map(|(operation, _)| operation.as_str()).collect::<Vec<_>>(),
            ["cas"]
        );
    }

    #[test]
    fn accepts_fault_aliases_and_suggests_spellings() {
        let with =
            |key: &str| parse(&format!("[[finding]]\nsignature = 'a/b/c'\nreason = 'r'\nuntil = 2027-03-01\n{key}"));
        assert_eq!(
            with("under = ['kill']").expect("`kill` is an alias"),
            with("under = ['crash']").expect("it is valid")
        );
        for (key, expected) in
            [("under = ['partiton']", "partition"), ("faults = []", "under"), ("expires = 1", "until")]
        {
            let error = with(key).expect_err(key);
            assert!(
                error.starts_with("line 5: ") && error.contains(&format!("(did you mean `{expected}`?)")),
                "{error}"
            );
        }
    }

    #[test]
    fn what_is_no_day_is_refused() {
        for until in ["\"soon\"", "\"2027-3-1\"", "2027-13-01", "\"2027-02-30\""] {
            let text = format!("[[finding]]\nsignature = \"a/b/c\"\nreason = \"why\"\nuntil = {until}\n");
            assert!(toml::from_str::<File>(&text).is_err(), "{until}");
        }
        assert!(crate::date::begins(&crate::date::today()).is_ok());
    }
}
