//! Says what a verdict means: the guarantees that were checked, the anomalies, and whether and why the design allows each.
//!
//! Screens, reports, files and comparisons only present an assessment. The assessments of several runs of one system add
//! up, so a single run, a range of seeds and a campaign are described in the same way.

mod anomalies;
mod of_run;
mod shortened_faults;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::verdict::CrossCheck;
use serde::{Deserialize, Serialize};

pub use self::anomalies::{Anomaly, AnomalyKind, Counts};
pub(super) use self::of_run::Assessor;
pub use self::shortened_faults::ShortenedFaults;
pub use super::contract::Basis;
use super::contract::Contract;
use super::decide::Untested;
use super::guarantee::Guarantee;

/// The scope of the verdicts of one or more runs of a system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Assessment {
    /// The number of runs.
    pub runs: u64,
    /// The checks that decided the verdicts.
    pub checks: Vec<Check>,
    /// The checks that did not affect a verdict: linearizability, and the system's own guarantee under another model.
    pub other_checks: Vec<Check>,
    /// The families of the planned faults.
    pub faults: BTreeSet<String>,
    /// The common fault families under which the system guarantees nothing.
    pub excluded_faults: BTreeSet<String>,
    /// The families of the planned faults that the system's guarantee does not cover.
    pub uncovered_faults: BTreeSet<String>,
    /// The scheduled faults that the end of the main phase cut short.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shortened_faults: Option<ShortenedFaults>,
    /// The numbers of anomalies, if the system is ping-pong or a link shortener, or the model is durability.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counts: Option<Counts>,
    /// The results of porcupine-rs.
    pub porcupine: CrossChecks,
    /// The anomalies that clients saw, grouped by whether and why the design allows them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub anomalies: Vec<Anomaly>,
    /// Whether the only run is inconclusive because of its faults: they hit nothing, or left a working system no time.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_wasted: bool,
    /// The number of runs that took the place of a wasted run.
    #[serde(skip_serializing_if = "is_zero")]
    pub replacements: u64,
    /// The gaps in the evidence of the valid runs.
    #[serde(skip_serializing_if = "Untested::is_empty")]
    pub untested: Untested,
    /// The contract of a single run. A sum and a stored assessment lack it.
    #[serde(skip)]
    pub(super) contract: Contract,
    /// The guarantee and the basis of each checker that decided a single run.
    #[serde(skip)]
    by_checker: BTreeMap<String, (Guarantee, Basis)>,
}

/// What an anomaly says about a system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnomalyClass {
    /// The system breaks a guarantee that it is meant to provide.
    Bug,
    /// The design accepts the anomaly in return for speed or availability.
    TradeOff,
    /// The anomaly needs a fault that the design does not claim to tolerate.
    OutsideClaim,
}

/// The results of checking one guarantee. Each number counts runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Check {
    /// The standard term, such as `linearizability` or `durability`.
    pub guarantee: String,
    /// Why the guarantee was expected to hold, or was not.
    pub basis: Basis,
    /// The runs that kept the guarantee, and could have violated it.
    pub kept: u64,
    /// The runs that violated the guarantee.
    pub violated: u64,
    /// The runs that were inconclusive.
    pub undecided: u64,
}

/// The number of runs with each result of the cross-check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct CrossChecks {
    /// porcupine-rs reached the same verdict on linearizability.
    pub agreed: u64,
    /// porcupine-rs used up its steps, so netsplit's checker decided alone.
    pub reached_bound: u64,
    /// porcupine-rs reached the opposite verdict, which is an internal error.
    pub disagreed: u64,
}

/// The message for a run in which [`CrossChecks::disagreed`] is not zero.
pub const DISAGREEMENT: &str = "netsplit's checker and porcupine-rs disagree on whether the history is linearizable; \
    this is a bug in netsplit, so please report it";

impl Assessment {
    /// Adds the runs of `other`.
    pub fn add(&mut self, other: &Assessment) {
        add_fields!(self, other: runs, replacements);
        other.checks.iter().for_each(|check| add_check(&mut self.checks, check));
        other.other_checks.iter().for_each(|check| add_check(&mut self.other_checks, check));

        self.faults.extend(other.faults.iter().cloned());
        self.excluded_faults.extend(other.excluded_faults.iter().cloned());
        self.uncovered_faults.extend(other.uncovered_faults.iter().cloned());
        if let Some(shortened) = &other.shortened_faults {
            self.shortened_faults.get_or_insert_default().add(shortened);
        }

        if let Some(counts) = &other.counts {
            self.counts.get_or_insert_default().add(counts);
        }
        for anomaly in &other.anomalies {
            let sum = Anomaly::entry(&mut self.anomalies, anomaly.kind, anomaly.basis, anomaly.reason);
            add_fields!(sum, anomaly: count);
        }
        self.porcupine.add(other.porcupine);
        self.untested.add(&other.untested);
    }

    /// Returns the guarantee that the result of `checker` is about, in a single run.
    pub fn guarantee(&self, checker: &str) -> Option<&Guarantee> {
        self.by_checker.get(checker).map(|(guarantee, _)| guarantee)
    }

    /// Returns whether the design had to pass `checker`, in a single run.
    pub fn basis(&self, checker: &str) -> Basis {
        self.by_checker.get(checker).map_or(self.contract.basis, |(_, basis)| *basis)
    }

    /// Returns the meaning of a violation on this basis, in a single run.
    pub fn class(&self, basis: Basis) -> AnomalyClass {
        match basis {
            Basis::UncoveredFaults if !self.contract.expects_faults => AnomalyClass::OutsideClaim,
            _ if basis.is_binding() => AnomalyClass::Bug,
            _ => AnomalyClass::TradeOff,
        }
    }

    /// Returns the checks that decided the verdicts, followed by the other checks.
    pub fn all_checks(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().chain(&self.other_checks)
    }

    /// Returns the distinct guarantees that decided the verdicts.
    pub fn guarantees(&self) -> Vec<&str> {
        let mut seen = BTreeSet::new();
        self.checks.iter().map(|check| check.guarantee.as_str()).filter(|name| seen.insert(*name)).collect()
    }

    /// Returns the groups of lost writes.
    pub fn losses(&self) -> impl Iterator<Item = &Anomaly> {
        self.anomalies.iter().filter(|anomaly| anomaly.kind == AnomalyKind::LostWrite)
    }

    /// Returns the number of lost writes. It is unknown if the final reads could reveal none, or if they revealed none
    /// although a failed check may be about a loss that they cannot see.
    pub fn lost_write_count(&self) -> Option<u64> {
        let counts = self.counts.as_ref().filter(|counts| counts.counted_writes > 0)?;
        let is_doubtful = counts.doubtful_writes > 0 && self.checks.iter().any(|check| check.violated > 0);
        (counts.lost_writes > 0 || !is_doubtful).then_some(counts.lost_writes)
    }

    /// Returns whether the final reads could have revealed a lost write, and nothing suggests that there was one.
    pub fn rules_out_losses(&self) -> bool {
        self.lost_write_count() == Some(0)
    }

    /// Returns whether the system guarantees nothing that was violated.
    pub fn allows_all_violations(&self) -> bool {
        self.all_checks().all(|check| check.violated == 0 || check.basis == Basis::NotGuaranteed)
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

fn add_check(checks: &mut Vec<Check>, other: &Check) {
    let is_same = |check: &&mut Check| check.guarantee == other.guarantee && check.basis == other.basis;
    match checks.iter_mut().find(is_same) {
        Some(check) => check.add(other),
        None => checks.push(other.clone()),
    }
}

impl Check {
    /// Adds the runs of `other`.
    pub fn add(&mut self, other: &Check) {
        add_fields!(self, other: kept, violated, undecided);
    }
}

impl CrossChecks {
    /// Counts one run, unless it had no verdict on linearizability.
    fn of_run(result: Option<CrossCheck>) -> CrossChecks {
        let count = |wanted| u64::from(result == Some(wanted));
        CrossChecks {
            agreed: count(CrossCheck::Agrees),
            reached_bound: count(CrossCheck::ReachedBound),
            disagreed: count(CrossCheck::Disagrees),
        }
    }

    /// Adds the runs of `other`.
    pub fn add(&mut self, other: CrossChecks) {
        add_fields!(self, other: agreed, reached_bound, disagreed);
    }
}
