//! Turns the anomalies that the checker finds into shares.

use std::collections::BTreeSet;

use netsplit_checker::{Operation, double_claims, lost_writes, stale_reads};
use netsplit_core::judge::durability;

use crate::measure::statistics::Ratio;
use crate::pipeline::Trial;

/// Explains the count of lost writes to a reader.
pub const LOST_DEFINITION: &str = "The acknowledged writes that every node's final read missed, although no other write can \
    have replaced them. The share is a lower bound, because a later update hides the loss of an earlier one. Claims of an \
    alias have their own row.";

/// Explains the count of unreplicated writes to a reader.
pub const UNREPLICATED_DEFINITION: &str =
    "The acknowledged writes that the final reads found at some nodes, but not at all of them.";

/// Explains the count of stale reads to a reader.
pub const STALE_DEFINITION: &str = "The successful reads that missed a newer write, although that write had been \
    acknowledged or read before they began. For a counter, only acknowledged writes count. The final reads are left out.";

/// Explains the count of aliases to a reader.
pub const ALIASES_DEFINITION: &str = "The aliases for which more than one claim was acknowledged, out of the aliases that \
    several users tried to claim. Three users try to claim each alias, usually within a second.";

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
    /// The completions of the stale reads and of the lost writes.
    pub positions: BTreeSet<usize>,
}

impl Freshness {
    /// Measures the `operations` of a run. The shares are empty unless its workload and its test setup allow that.
    pub fn new(trial: &Trial, operations: &[Operation<'_>]) -> Freshness {
        let data = durability::decode(&trial.case, operations).filter(|_| trial.results.was_checked());
        let Some(data) = data else { return Freshness::default() };
        let reads = stale_reads::find(&data);
        let losses = lost_writes::find(&data);
        let claims = double_claims::find(&data);

        let ratio = |hits: usize, all| Ratio { hits: hits as u64, all };
        let offenders = reads.stale.iter().chain(losses.lost.iter().map(|loss| &loss.write));
        Freshness {
            stale_reads: ratio(reads.stale.len(), reads.checked),
            lost_writes: ratio(losses.lost.len(), losses.checked + losses.hidden),
            unreplicated_writes: ratio(losses.unreplicated.len(), losses.checked + losses.hidden),
            duplicate_aliases: ratio(claims.aliases.len(), claims.contested),
            positions: offenders.filter_map(|operation| operation.completed_at).collect(),
        }
    }
}
