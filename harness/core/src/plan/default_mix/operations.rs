//! Adds the operations that a design claims to its default seeds and campaigns.

use netsplit_nemesis::Nemesis;
use netsplit_nemesis::operations::{REPLACE, RESIZE, RESTORE, ROLLING_DEPLOY};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;
use rand::RngExt;
use rand::seq::IndexedRandom;

use super::nemeses::tolerates_all;
use crate::registry::Registry;

/// Each operation with its weight. A restore takes the same path as a replacement in most designs, and a deploy is a mild
/// crash.
const WEIGHTED_OPERATIONS: [(Nemesis, u32); 4] = [(REPLACE, 4), (RESIZE, 4), (RESTORE, 1), (ROLLING_DEPLOY, 1)];

/// The share of the seeds that have an operation.
const OPERATION_PERCENT: u32 = 40;

/// Returns the operations that a claim of `system` names. Tolerating crashes implies deploys, but they are worth a run only
/// for a design that takes part in operations.
pub(crate) fn claimed_operations(system: &System) -> Vec<&'static Nemesis> {
    let is_named = |nemesis: &Nemesis| system.claims.iter().any(|claim| claim.under.contains(&nemesis.families[0]));
    let operations = WEIGHTED_OPERATIONS.iter().map(|(nemesis, _)| nemesis);
    if !operations.clone().any(is_named) {
        return Vec::new();
    }
    operations.filter(|nemesis| system.claim_under(nemesis.families).is_some()).collect()
}

/// Returns the operation of `seed`, if it has one. One claim covers it together with the seed's other `nemeses`.
pub(super) fn choose_operation(
    registry: &Registry,
    system: &System,
    seed: u64,
    nemeses: &str,
) -> Option<&'static Nemesis> {
    let rng = &mut labeled_rng(seed, "default operation");
    if !rng.random_ratio(OPERATION_PERCENT, 100) {
        return None;
    }

    let others = registry.parse_nemesis_list(nemeses).ok()?;
    let claimed = claimed_operations(system);
    let is_allowed = |(operation, _): &&(Nemesis, u32)| {
        claimed.iter().any(|nemesis| nemesis.name == operation.name)
            && tolerates_all(system, &[], others.iter().copied().chain([operation]))
    };
    let allowed: Vec<_> = WEIGHTED_OPERATIONS.iter().filter(is_allowed).collect();
    allowed.choose_weighted(rng, |(_, weight)| *weight).ok().map(|(nemesis, _)| nemesis)
}
