//! Turns the anomalies that the checker finds into shares.

use std::collections::BTreeSet;

use netsplit_checker::data::Data;
use netsplit_checker::{Operation, double_claims, lost_writes, stale_reads};
use netsplit_core::judge::durability;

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
    /// Measures the `operations` of a run. The shares are empty unless its workload and its test setup allow that.
    pub fn new(trial: &Trial, operations: &[Operation<'_>]) -> Freshness {
        let data = durability::decode(&trial.case, operations).filter(|_| trial.results.was_checked());
        data.map(|data| Freshness::from_data(&data, |_| true)).unwrap_or_default()
    }

    /// Measures `data`, in which only the writes that are `at_risk` can be lost.
    pub(super) fn from_data(data: &Data<'_>, at_risk: impl Fn(&Operation<'_>) -> bool) -> Freshness {
        let reads = stale_reads::find(data);
        let claims = double_claims::find(data);
        let mut losses = lost_writes::find(data);
        losses.lost.retain(|loss| at_risk(&loss.write));

        let ratio = |hits: usize, all| Ratio { hits: hits as u64, all };
        let offenders = reads.stale.iter().chain(losses.lost.iter().map(|loss| &loss.write));
        Freshness {
            stale_reads: ratio(reads.stale.len(), reads.checked),
            lost_writes: ratio(losses.lost.len(), losses.checked + losses.hidden),
            unreplicated_writes: ratio(losses.unreplicated.len(), losses.checked + losses.hidden),
            duplicate_aliases: ratio(claims.aliases.len(), claims.contested),
            offenders: offenders.map(|operation| operation.invoked_at).collect(),
        }
    }

    /// Returns whether a request is a stale read or a lost write.
    pub(super) fn is_anomaly(&self, request: &Operation<'_>) -> bool {
        self.offenders.contains(&request.invoked_at)
    }
}
