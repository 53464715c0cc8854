//! The guarantees of a design under the faults of one run.
//!
//! A design declares its consistency model in its claims, and its reasons for losing a write with its parameters. The check
//! for lost writes and the assessment both apply them from here.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::data::is_acknowledged;
use netsplit_checker::lost_writes::LostWrite;
use netsplit_checker::{Actor, History, Operation, Outcome, Value};
use netsplit_nemesis::family::Family;
use netsplit_runtime::catalog::FlawedVariant;
use netsplit_runtime::system::{Claim, Level, LossReason, System};
use netsplit_workloads::set_rmw::SET_RMW;
use serde::{Deserialize, Serialize};

use super::{AnomalyKind, Basis};
use crate::config::Behavior;
use crate::judge::claims::intended_claims;
use crate::model::{self, Model};
use crate::plan::case::Case;
use crate::system_name::SystemName;

/// The guarantees of a design under the faults of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Contract {
    /// The design's own consistency model.
    pub(crate) level: Level,
    /// Why `level` must hold, or need not.
    pub(super) basis: Basis,
    /// The families of the run's faults that the guarantee does not cover.
    pub(super) uncovered_faults: BTreeSet<String>,
    /// The only reasons for which the design may lose a write. Without a declaration, `level` alone decides.
    pub(crate) loss_reasons: Option<Vec<LossReason>>,
}

impl Contract {
    pub(crate) fn of(case: &Case) -> Contract {
        let claims = intended_claims(&case.registry, case.system);
        let uncovered = |claim: &Claim, families: &[&str]| -> BTreeSet<String> {
            families.iter().filter(|family| !claim.covers(family)).map(|family| (*family).to_owned()).collect()
        };

        // The requested faults select the claim, but only a fault that the run had can void it.
        let requested = case.families();
        let planned = case.families_in_plan();
        let selected = claims.iter().find(|claim| uncovered(claim, &requested).is_empty());
        let claim = selected.or(claims.iter().min_by_key(|claim| uncovered(claim, &planned).len()));
        let uncovered_faults = claim.map(|claim| uncovered(claim, &planned)).unwrap_or_default();

        let basis = match claim {
            _ if case.workload.name == SET_RMW.name => Basis::RacyClients,
            None => Basis::NotGuaranteed,
            Some(_) if !uncovered_faults.is_empty() => Basis::UncoveredFaults,
            Some(claim) if claim.weakened => Basis::DeliberateBug,
            Some(_) if case.settings().has_known_design => Basis::Guaranteed,
            Some(_) => Basis::Configured,
        };
        let level = case.level_of(claim.unwrap_or(case.applicable_claim()));
        Contract { level, basis, uncovered_faults, loss_reasons: declared_loss_reasons(case).map(<[_]>::to_vec) }
    }

    /// Returns whether the design guarantees `model`.
    pub(super) fn basis_of(&self, model: Model) -> Basis {
        self.basis_if(match (model, &self.loss_reasons) {
            (Model::Consistency(level), _) => model::implies(self.level, level),
            (Model::Durable, reasons) => {
                self.level_forbids(AnomalyKind::LostWrite) || reasons.as_ref().is_some_and(Vec::is_empty)
            }
        })
    }

    /// Returns whether the design allows an anomaly for which the run had no declared reason. `is_kept` is whether the
    /// design's own checkers accept the history.
    pub(super) fn basis_of_anomaly(&self, kind: AnomalyKind, is_kept: bool) -> Basis {
        self.basis_if(match kind {
            AnomalyKind::LostWrite => self.loss_reasons.is_some() || !is_kept || !self.basis.is_binding(),
            _ => self.level_forbids(kind) && !is_kept,
        })
    }

    fn basis_if(&self, is_guaranteed: bool) -> Basis {
        if is_guaranteed || self.basis == Basis::RacyClients { self.basis } else { Basis::NotGuaranteed }
    }

    fn level_forbids(&self, kind: AnomalyKind) -> bool {
        match self.level {
            Level::Linearizable | Level::Serializable => true,
            Level::Timeline => kind != AnomalyKind::StaleRead,
            Level::Sequential => kind == AnomalyKind::DoubleClaim,
            Level::Causal | Level::Eventual | Level::Fifo => false,
        }
    }
}

/// A preset has the reasons of its parameters, and another variant has those of its correct system.
fn declared_loss_reasons(case: &Case) -> Option<&'static [LossReason]> {
    if !case.has(Behavior::LossReasons) {
        return None;
    }

    let registry = &case.registry;
    let mut name = case.system_name();
    loop {
        let base = SystemName::parse(name).base;
        let parameters = registry.preset(base);
        match FlawedVariant::find(base) {
            Some(flawed) if parameters.is_none() && registry.design(base).is_none() => name = flawed.correct_system,
            _ => {
                return registry
                    .variant(parameters.as_deref().unwrap_or(name), Some(case.nodes.len()))
                    .ok()?
                    .loss_reasons;
            }
        }
    }
}

/// Returns whether the system is tested under the faults of the run, or would be with its default parameters. If it
/// guarantees nothing under these faults, it gave that up on purpose, as `fsync=everysec` does.
pub(super) fn expects_faults(case: &Case) -> bool {
    let covers_faults = |defaults: &System| defaults.claim_under(&case.families_in_plan()).is_some();
    case.registry.system(SystemName::parse(case.system.name).base).is_ok_and(covers_faults)
}

/// The events of a run that can be the reason for a lost write.
pub(crate) struct Circumstances<'h> {
    first_skew: Option<u64>,
    first_fault: Option<u64>,
    has_lost_disk: bool,
    /// The claims and deletes that may have taken effect, by key.
    rivals: BTreeMap<&'h Value, Vec<Operation<'h>>>,
}

impl<'h> Circumstances<'h> {
    pub(crate) fn new(history: &History, operations: &[Operation<'h>]) -> Circumstances<'h> {
        let faults = || history.events.iter().filter(|event| matches!(event.process, Actor::Other(_)));
        let loses_data = |name: &str| {
            let family = Family::from_name(name);
            name == "dead" || matches!(family, Some(Family::Amnesia | Family::LyingSync | Family::BitFlip))
        };

        let mut rivals: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for operation in operations.iter().filter(|operation| matches!(operation.f(), "claim" | "delete")) {
            if is_acknowledged(operation) || operation.outcome() == Outcome::Info {
                rivals.entry(&operation.invocation.key).or_default().push(*operation);
            }
        }

        Circumstances {
            first_skew: faults().find(|fault| *fault.f == *Family::Skew.name()).map(|fault| fault.index),
            first_fault: faults().next().map(|fault| fault.index),
            has_lost_disk: faults().any(|fault| loses_data(&fault.f)),
            rivals,
        }
    }

    /// Returns the first of the `declared` reasons that can explain `loss`.
    pub(crate) fn find_reason(&self, declared: &[LossReason], loss: &LostWrite<'_>) -> Option<LossReason> {
        let LostWrite { write, winner, .. } = loss;
        let acknowledged_at = write.completion.map(|completion| completion.index);
        let follows = |fault: Option<u64>| fault.is_some() && fault < acknowledged_at;
        let lost_to_update = winner.is_some_and(|winner| winner.f() == "write");
        let rivals = || self.rivals.get(&write.invocation.key).into_iter().flatten();
        let races_with_write = |delete: &Operation<'_>| {
            let is_earlier = is_acknowledged(delete) && delete.completed_at < Some(write.invoked_at);
            // A create after a delete loses to an update that its node has not seen.
            delete.f() == "delete" && (!is_earlier || write.f() == "create")
        };

        declared.iter().copied().find(|reason| match reason {
            LossReason::AliasRace => {
                winner.is_some()
                    && matches!(write.f(), "claim" | "create")
                    && rivals().any(|rival| rival.f() == "claim")
            }
            LossReason::DeleteRace => winner.is_some() && rivals().any(races_with_write),
            LossReason::ClockSkew => lost_to_update && follows(self.first_skew),
            LossReason::DisjointQuorums => lost_to_update,
            LossReason::SloppyQuorum => lost_to_update && follows(self.first_fault),
            // A node without its disk also reuses its old version numbers, so later writes are at risk too.
            LossReason::LostDisk => self.has_lost_disk,
            _ => false,
        })
    }
}
