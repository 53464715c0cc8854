//! Adds the operations that a design claims to its default seeds and campaigns.

use std::iter::repeat_n;

use netsplit_nemesis::Nemesis;
use netsplit_nemesis::operations::{REPLACE, RESIZE, RESTORE, ROLLING_DEPLOY};
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;
use rand::seq::SliceRandom;

use super::nemeses::tolerates_all;
use crate::registry::Registry;

/// Each operation with its number of seeds in a round. A deploy is only a mild crash.
const WEIGHTED_OPERATIONS: [(Nemesis, usize); 4] = [(REPLACE, 3), (RESIZE, 4), (RESTORE, 2), (ROLLING_DEPLOY, 1)];

/// The number of consecutive seeds over which the operations are shuffled. Independent choices can omit one for long.
const ROUND_SEEDS: u64 = 20;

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
    let mut round: Vec<Option<&'static Nemesis>> =
        WEIGHTED_OPERATIONS.iter().flat_map(|(nemesis, count)| repeat_n(Some(nemesis), *count)).collect();
    round.resize(usize::try_from(ROUND_SEEDS).ok()?, None);
    round.shuffle(&mut labeled_rng(seed / ROUND_SEEDS, "default operations"));
    let operation = round[usize::try_from(seed % ROUND_SEEDS).ok()?]?;

    let others = registry.parse_nemesis_list(nemeses).ok()?;
    let is_claimed = claimed_operations(system).iter().any(|nemesis| nemesis.name == operation.name);
    (is_claimed && tolerates_all(system, &[], others.into_iter().chain([operation]))).then_some(operation)
}
