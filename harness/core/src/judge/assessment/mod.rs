//! Records the scope of a verdict: the guarantees that were checked, the faults, and the anomalies that were allowed.
//!
//! An assessment never changes a verdict. The assessments of several runs of one system add up, so a single run, a range
//! of seeds and a campaign are described in the same way.

mod of_run;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use netsplit_checker::verdict::CrossCheck;
use serde::{Deserialize, Serialize};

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
    /// The anomalies that clients saw, if the system is ping-pong or a link shortener.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counts: Option<Counts>,
    /// The results of porcupine-rs.
    pub porcupine: CrossChecks,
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

/// How a checked guarantee relates to the system's claims.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Basis {
    /// The design guarantees it under the faults of the run.
    Guaranteed,
    /// The config of a real program requires it.
    Configured,
    /// The design guarantees it, but the variant has a deliberate bug.
    DeliberateBug,
    /// The design guarantees it only under other faults.
    UncoveredFaults,
    /// The design guarantees less.
    NotGuaranteed,
    /// No design guarantees it, because the clients read and write back without a lock.
    RacyClients,
}

/// The anomalies that clients saw. They are lower bounds, as defined in [`counts`](super::counts).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Counts {
    /// The reads that missed a completed write.
    pub stale_reads: u64,
    /// The aliases that several clients tried to claim.
    pub contested_aliases: u64,
    /// The aliases that more than one client got.
    pub aliases_given_twice: u64,
    /// The runs whose workload can reveal a lost write.
    pub runs_with_counted_writes: u64,
    /// The acknowledged writes to keys that had a final read.
    pub counted_writes: u64,
    /// The counted writes that no final read reflected.
    pub lost_writes: u64,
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
    /// Adds the runs of `other`. The sums saturate, because a campaign's journal is untrusted.
    pub fn add(&mut self, other: &Assessment) {
        self.runs = self.runs.saturating_add(other.runs);
        other.checks.iter().for_each(|check| add_check(&mut self.checks, check));
        other.other_checks.iter().for_each(|check| add_check(&mut self.other_checks, check));

        self.faults.extend(other.faults.iter().cloned());
        self.excluded_faults.extend(other.excluded_faults.iter().cloned());
        self.uncovered_faults.extend(other.uncovered_faults.iter().cloned());

        if let Some(counts) = &other.counts {
            self.counts.get_or_insert_default().add(counts);
        }
        self.porcupine.add(other.porcupine);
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

    /// Returns whether the system guarantees nothing that was violated.
    pub fn allows_all_violations(&self) -> bool {
        self.all_checks().all(|check| check.violated == 0 || check.basis == Basis::NotGuaranteed)
    }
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
        self.kept = self.kept.saturating_add(other.kept);
        self.violated = self.violated.saturating_add(other.violated);
        self.undecided = self.undecided.saturating_add(other.undecided);
    }
}

impl Counts {
    fn add(&mut self, other: &Counts) {
        self.stale_reads = self.stale_reads.saturating_add(other.stale_reads);
        self.contested_aliases = self.contested_aliases.saturating_add(other.contested_aliases);
        self.aliases_given_twice = self.aliases_given_twice.saturating_add(other.aliases_given_twice);
        self.runs_with_counted_writes = self.runs_with_counted_writes.saturating_add(other.runs_with_counted_writes);
        self.counted_writes = self.counted_writes.saturating_add(other.counted_writes);
        self.lost_writes = self.lost_writes.saturating_add(other.lost_writes);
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
        self.agreed = self.agreed.saturating_add(other.agreed);
        self.reached_bound = self.reached_bound.saturating_add(other.reached_bound);
        self.disagreed = self.disagreed.saturating_add(other.disagreed);
    }
}
