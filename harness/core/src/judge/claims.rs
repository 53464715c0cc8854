//! Separates a system's guarantees from the claims that it is tested against.

use netsplit_runtime::catalog::{FlawKind, FlawedVariant};
use netsplit_runtime::system::{Claim, LossReason, System};

use crate::plan::case::Case;
use crate::registry::Registry;

/// Returns whether the variant with this base name is tested for more than it guarantees, instead of having a bug. Such a
/// test shows the cost of a configuration that people deploy on purpose.
pub fn is_trade_off(name: &str) -> bool {
    FlawedVariant::find(name).is_some_and(|variant| variant.kind == FlawKind::TradeOff)
}

/// Returns the guarantees that a system really makes. A preset has those of its parameters.
pub fn actual_claims(registry: &Registry, system: &System) -> Vec<Claim> {
    let with_parameters = registry.preset(system.base_name()).and_then(|name| registry.system(&name).ok());
    with_parameters.unwrap_or(system).claims.iter().filter(|claim| !claim.weakened).copied().collect()
}

/// Returns the guarantees that a system is meant to make, including those that a deliberate bug breaks.
pub(super) fn intended_claims(registry: &Registry, system: &System) -> Vec<Claim> {
    let is_tested_for_more = is_trade_off(system.base_name()) && system.claims.iter().any(|claim| claim.weakened);
    if is_tested_for_more { actual_claims(registry, system) } else { system.claims.to_vec() }
}

/// A preset has the reasons of its parameters, and another variant has those of its correct system.
pub(super) fn declared_loss_reasons(case: &Case) -> Option<&'static [LossReason]> {
    let registry = &case.registry;
    let mut name = case.plan.system.as_str();
    let mut base = case.system.base_name();
    loop {
        let parameters = registry.preset(base);
        match FlawedVariant::find(base) {
            Some(flawed) if parameters.is_none() && registry.design(base).is_none() => {
                name = flawed.correct_system;
                base = name;
            }
            _ => {
                return registry
                    .variant(parameters.as_deref().unwrap_or(name), Some(case.nodes.len()))
                    .ok()?
                    .loss_reasons;
            }
        }
    }
}
