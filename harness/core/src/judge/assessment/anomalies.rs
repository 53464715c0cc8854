//! The anomalies that clients saw in a run, each with whether and why the design allows it.

use std::collections::BTreeMap;

use netsplit_checker::facts::Facts;
use netsplit_checker::{Operation, Value};
use netsplit_runtime::system::{Level, LossReason};
use serde::{Deserialize, Serialize};

use crate::judge::contract::{Basis, Contract};
use crate::judge::durability::Circumstances;
use crate::judge::{Overall, Run};
use crate::model::Model;

/// An anomaly that a client can notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnomalyKind {
    /// See [`netsplit_checker::lost_writes`].
    LostWrite,
    /// See [`netsplit_checker::stale_reads`].
    StaleRead,
    /// See [`netsplit_checker::double_claims`].
    DoubleClaim,
}

/// The anomalies of one kind that the design allows or forbids for the same reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Anomaly {
    /// What the clients saw.
    pub kind: AnomalyKind,
    /// Whether the design had to prevent it.
    pub basis: Basis,
    /// The declared reason for which the design allows a lost write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<LossReason>,
    /// The number of writes, reads or aliases.
    pub count: u64,
    /// The history indexes of the offending operations, by key. A sum and a stored assessment lack them.
    #[serde(skip)]
    pub operations: BTreeMap<Value, Vec<u64>>,
}

impl Anomaly {
    /// Returns the group with these properties, which starts empty.
    pub(super) fn entry(
        all: &mut Vec<Anomaly>,
        kind: AnomalyKind,
        basis: Basis,
        reason: Option<LossReason>,
    ) -> &mut Anomaly {
        let position = all.iter().position(|other| (other.kind, other.basis, other.reason) == (kind, basis, reason));
        let position = position.unwrap_or_else(|| {
            all.push(Anomaly { kind, basis, reason, count: 0, operations: BTreeMap::new() });
            all.len() - 1
        });
        &mut all[position]
    }

    /// Returns the history indexes of the offending operations.
    pub fn indexes(&self) -> impl Iterator<Item = u64> {
        self.operations.values().flatten().copied()
    }
}

/// The numbers of anomalies, which are lower bounds, and of the opportunities for them.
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
    /// The acknowledged writes whose loss the final reads could have revealed.
    pub counted_writes: u64,
    /// The counted writes that every final read missed.
    pub lost_writes: u64,
    /// The counted writes that only some final reads missed.
    pub unreplicated_writes: u64,
    /// The acknowledged writes whose loss another write would have hidden.
    pub hidden_writes: u64,
    /// The hidden writes of the runs that violated the design's own model. A lost write may be among them.
    pub doubtful_writes: u64,
}

impl Counts {
    /// Counts the anomalies of one history. `is_violated` is whether it violates the design's own model.
    pub fn new(facts: &Facts<'_>, is_violated: bool) -> Counts {
        let losses = facts.losses();
        Counts {
            stale_reads: facts.stale_reads().stale.len() as u64,
            contested_aliases: facts.double_claims().contested,
            aliases_given_twice: facts.double_claims().aliases.len() as u64,
            runs_with_counted_writes: u64::from(facts.schema.data_type.is_some()),
            counted_writes: losses.checked,
            lost_writes: losses.lost.len() as u64,
            unreplicated_writes: losses.unreplicated.len() as u64,
            hidden_writes: losses.hidden,
            doubtful_writes: if is_violated { losses.hidden } else { 0 },
        }
    }

    pub(super) fn add(&mut self, other: &Counts) {
        add_fields!(self, other: stale_reads, contested_aliases, aliases_given_twice, runs_with_counted_writes);
        add_fields!(self, other: counted_writes, lost_writes, unreplicated_writes, hidden_writes, doubtful_writes);
    }
}

/// Groups the anomalies of a run. `own_verdict` is the verdict under the design's own consistency model.
pub(super) fn find(Run { contract, facts, .. }: &Run<'_>, own_verdict: Overall) -> Vec<Anomaly> {
    let mut anomalies = Vec::new();
    let mut add = |kind, reason: Option<LossReason>, offenders: &[Operation<'_>]| {
        let basis = if reason.is_some() { Basis::NotGuaranteed } else { basis_of(kind, contract, own_verdict) };
        let group = Anomaly::entry(&mut anomalies, kind, basis, reason);
        group.count += 1;
        let indexes = group.operations.entry(offenders[0].key().clone()).or_default();
        indexes.extend(offenders.iter().map(Operation::index));
    };

    // A bug may have lost any of the writes, and no reason excuses a failure of the design's own checks.
    let fails_own_checks =
        own_verdict == Overall::Invalid && (contract.basis.is_binding() || contract.model == contract.level.into());
    let declared = if fails_own_checks { &[] } else { contract.loss_reasons.as_deref().unwrap_or_default() };
    let circumstances = Circumstances::new(facts, &contract.surviving_writes);
    for loss in &facts.losses().lost {
        add(AnomalyKind::LostWrite, circumstances.find_reason(declared, loss), &[loss.write]);
    }
    for read in &facts.stale_reads().stale {
        add(AnomalyKind::StaleRead, None, &[*read]);
    }
    for rivals in &facts.double_claims().aliases {
        add(AnomalyKind::DoubleClaim, None, rivals);
    }
    anomalies
}

/// Returns whether the design allows an anomaly for which the run had no declared reason.
fn basis_of(kind: AnomalyKind, contract: &Contract, own_verdict: Overall) -> Basis {
    let model = if kind == AnomalyKind::LostWrite { Model::Durable } else { Model::LINEARIZABLE };
    if contract.disclaimed.contains(&model.name()) {
        return Basis::NotGuaranteed;
    }

    let is_rejected = own_verdict > Overall::Vacuous;
    contract.basis_if(match (kind, contract.level) {
        (AnomalyKind::LostWrite, _) => contract.loss_reasons.is_some() || is_rejected || !contract.basis.is_binding(),
        (_, Level::Linearizable | Level::Serializable)
        | (AnomalyKind::DoubleClaim, Level::Timeline | Level::Sequential) => is_rejected,
        _ => false,
    })
}
