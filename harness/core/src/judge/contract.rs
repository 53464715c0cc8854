//! The terms of one run: the model that decides its verdict, and the design's guarantee under its faults.
//!
//! A design declares its consistency model in its claims, and its reasons for losing a write with its parameters. The
//! contract applies both to one case.

use std::collections::BTreeSet;

use netsplit_runtime::system::{BASELINE_FAULTS, Claim, Level, LossReason, System};
use netsplit_workloads::set_rmw::SET_RMW;
use serde::{Deserialize, Serialize};

use super::claims::{declared_loss_reasons, intended_claims};
use crate::model::Model;
use crate::plan::case::Case;
use crate::plan::default_mix::{can_confirm, describe_untestable_model, is_ping_pong_or_shortener};

/// The terms of one run. A history's [label](super::stored) stores the fields that need the design's code. The default
/// is a linearizable design without exceptions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Contract {
    /// The design's own consistency model.
    pub(super) level: Level,
    /// Why `level` must hold, or need not.
    pub(super) basis: Basis,
    /// The families of the run's faults that the guarantee does not cover.
    pub(super) uncovered_faults: BTreeSet<String>,
    /// The only reasons for which the design may lose a write. Without a declaration, `level` alone decides.
    pub(super) loss_reasons: Option<Vec<LossReason>>,
    /// The indexes of the lost writes that a lost disk does not excuse. Only a recording [shows](super::surviving_copies) them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) surviving_writes: BTreeSet<u64>,
    /// The model that decides the verdict. Unless `--model` or a preset chose it, the system claims it.
    #[serde(skip)]
    pub(super) model: Model,
    /// The reason why the workload can refute the chosen model, but not confirm it.
    #[serde(skip)]
    pub(super) unconfirmable: Option<String>,
    /// Whether the verdict comes with the numbers of lost writes and stale reads.
    #[serde(skip)]
    pub(crate) counts_anomalies: bool,
    /// The common fault families under which the system guarantees nothing.
    #[serde(skip)]
    pub(super) excluded_faults: BTreeSet<String>,
    /// Whether the system would cover the faults of the run with its default parameters. If the variant does not, it gave
    /// that up on purpose, as `fsync=everysec` does.
    #[serde(skip)]
    pub(super) expects_faults: bool,
    /// The guarantees that the documentation of a built-in server denies.
    #[serde(skip)]
    pub(super) disclaimed: &'static [&'static str],
}

/// Whether and why a design must keep a guarantee, from the strictest case to the most lenient.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Basis {
    /// The design guarantees it under the faults of the run.
    #[default]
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

impl Basis {
    /// Returns whether a violation is a bug.
    pub fn is_binding(self) -> bool {
        matches!(self, Basis::Guaranteed | Basis::Configured | Basis::DeliberateBug)
    }
}

impl Contract {
    /// Returns the terms of `case`.
    pub(super) fn of(case: &Case) -> Contract {
        let Case { registry, system, workload, .. } = case;
        let claims = intended_claims(registry, system);
        let uncovered = |claim: &Claim, families: &[&str]| -> BTreeSet<String> {
            families.iter().filter(|family| !claim.covers(family)).map(|family| (*family).to_owned()).collect()
        };

        // The requested faults select the claim, but only a fault that the run had can void it.
        let requested = case.families();
        let planned = case.families_in_plan();
        let selected = claims.iter().find(|claim| uncovered(claim, &requested).is_empty());
        let claim = selected.or(claims.iter().min_by_key(|claim| uncovered(claim, &planned).len()));
        let uncovered_faults = claim.map_or_default(|claim| uncovered(claim, &planned));

        let basis = match claim {
            _ if workload.name == SET_RMW.name => Basis::RacyClients,
            None => Basis::NotGuaranteed,
            Some(_) if !uncovered_faults.is_empty() => Basis::UncoveredFaults,
            Some(claim) if claim.weakened => Basis::DeliberateBug,
            Some(_) if case.settings().has_known_design => Basis::Guaranteed,
            Some(_) => Basis::Configured,
        };

        let model = case.checked_model();
        let is_unconfirmable = case.model.is_some() && !can_confirm(registry, system, workload, model);
        let covers_faults = |defaults: &System| defaults.claim_under(&planned).is_some();

        Contract {
            level: case.level_of(claim.unwrap_or(case.applicable_claim())),
            basis,
            uncovered_faults,
            loss_reasons: declared_loss_reasons(case).map(<[_]>::to_vec),
            surviving_writes: BTreeSet::new(),
            model,
            unconfirmable: is_unconfirmable.then(|| describe_untestable_model(registry, system, workload, model)),
            counts_anomalies: is_ping_pong_or_shortener(system) || model == Model::Durable,
            excluded_faults: excluded_faults(case, &claims),
            expects_faults: registry.system(system.base_name()).is_ok_and(covers_faults),
            disclaimed: case.deployment.disclaimed_guarantees(),
        }
    }

    /// Returns whether the design guarantees `model`.
    pub(super) fn basis_of(&self, model: Model) -> Basis {
        self.basis_if(match model {
            Model::Consistency(level) => self.level.implies(level),
            Model::Durable => {
                matches!(self.level, Level::Linearizable | Level::Serializable | Level::Timeline)
                    || self.loss_reasons.as_ref().is_some_and(Vec::is_empty)
            }
        })
    }

    /// Returns the basis of something that the design's own guarantee includes, or does not.
    pub(super) fn basis_if(&self, is_included: bool) -> Basis {
        if is_included || self.basis == Basis::RacyClients { self.basis } else { Basis::NotGuaranteed }
    }

    /// Returns the reasons that excuse a lost write, or `None` if only a violation of the model makes the run invalid.
    pub(super) fn excuses_for_losses(&self, chosen: Option<Model>) -> Option<&[LossReason]> {
        match chosen {
            Some(Model::Durable) => Some(&[]),
            None if self.counts_anomalies => self.loss_reasons.as_deref(),
            _ => None,
        }
    }
}

fn excluded_faults(case: &Case, claims: &[Claim]) -> BTreeSet<String> {
    let node_kind = case.node_kind();
    let is_excluded = |family: &&str| {
        let is_covered = *family == "none" || claims.is_empty() || claims.iter().any(|claim| claim.covers(family));
        !is_covered && node_kind.unsupported_reason(family).is_none()
    };
    BASELINE_FAULTS.iter().copied().filter(is_excluded).map(str::to_owned).collect()
}
