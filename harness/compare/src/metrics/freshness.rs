//! Turns the anomalies that the checker finds into shares.

use std::collections::BTreeSet;

use netsplit_checker::Operation;
use netsplit_checker::facts::Facts;
use netsplit_core::judge::{Results, Run};

use super::anomaly::{LOST_WRITE, STALE_READ};
use crate::pipeline::Trial;
use crate::statistics::Ratio;

/// Explains the count of lost writes to a reader.
pub const LOST_DEFINITION: &str = "The acknowledged writes that every node's final read missed, although no other write can \
    have replaced them. The share is a lower bound, because a later update hides the loss of an earlier one.";

/// The shares of one history. Writes to a key without a successful final read are not counted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Freshness {
    /// The reads that missed a completed write.
    pub stale_reads: Ratio,
    /// The acknowledged writes that every final read missed.
    pub lost_writes: Ratio,
    /// The acknowledged writes that only some final reads missed.
    pub unreplicated_writes: Ratio,
    /// The contested aliases that several clients got.
    pub(crate) duplicate_aliases: Ratio,
    /// The invocations of the stale reads and of the lost writes.
    offenders: BTreeSet<usize>,
}

impl Freshness {
    /// Measures a run. The shares are empty unless its workload and its test setup allow that.
    pub fn new(Trial { case, recording, results, .. }: &Trial) -> Freshness {
        Freshness::of_run(&Run::new(case, recording).facts, results)
    }

    /// Like [`Freshness::new`], for a run whose `facts` are known.
    pub fn of_run(facts: &Facts<'_>, results: &Results) -> Freshness {
        if results.was_checked() { Freshness::from_facts(facts, |_| true) } else { Freshness::default() }
    }

    /// Measures a history in which only the writes that are `at_risk` can be lost.
    pub(super) fn from_facts(facts: &Facts<'_>, at_risk: impl Fn(&Operation<'_>) -> bool) -> Freshness {
        let reads = facts.stale_reads();
        let claims = facts.double_claims();
        let losses = facts.losses();
        let lost = losses.lost.iter().map(|loss| &loss.write).filter(|write| at_risk(write));

        let ratio = |hits: usize, all| Ratio { hits: hits as u64, all };
        let offenders = reads.stale.iter().chain(lost.clone());
        Freshness {
            stale_reads: ratio(reads.stale.len(), reads.checked),
            lost_writes: ratio(lost.count(), losses.checked + losses.hidden),
            unreplicated_writes: ratio(losses.unreplicated.len(), losses.checked + losses.hidden),
            duplicate_aliases: ratio(claims.aliases.len(), claims.contested),
            offenders: offenders.map(Operation::invoked_at).collect(),
        }
    }

    /// Returns the share of the anomaly with this name.
    pub(crate) fn of(&self, anomaly: &str) -> Ratio {
        match anomaly {
            LOST_WRITE => self.lost_writes,
            STALE_READ => self.stale_reads,
            _ => self.duplicate_aliases,
        }
    }

    /// Returns whether a request is a stale read or a lost write.
    pub(super) fn is_anomaly(&self, request: &Operation<'_>) -> bool {
        self.offenders.contains(&request.invoked_at())
    }
}
