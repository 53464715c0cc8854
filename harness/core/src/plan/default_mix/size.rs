//! Chooses the size of an example system's runs under the default faults. A user's own system may need its five nodes
//! and its 30 seconds, so it keeps them.

use std::time::Duration;

use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::Value;
use rand::seq::IndexedRandom;

use crate::plan::Config;
use crate::registry::Registry;

/// Three nodes are the cheapest, and one fault already leaves them a bare majority. Four can split into equal halves.
const NODE_COUNTS: [usize; 5] = [3, 3, 3, 4, 5];

/// Short runs cover more combinations of workload and faults. Long runs have longer chains of faults, and longer logs.
const DURATIONS_SECS: [u64; 3] = [20, 20, 30];

/// The length of seed 0, which is the run that a new user reads.
const FIRST_DURATION_SECS: u64 = 15;

/// Returns the length of the main phase for `seed`, if `system` names an example system.
pub fn example_duration(registry: &Registry, system: &str, seed: u64) -> Option<Duration> {
    let drawn_secs = *DURATIONS_SECS.choose(&mut labeled_rng(seed, "default duration"))?;
    is_example(registry, system).then_some(Duration::from_secs(if seed == 0 {
        FIRST_DURATION_SECS
    } else {
        drawn_secs
    }))
}

/// Returns the number of nodes for `seed`, if `system` names an example system that means the same at every size.
/// `quorum:r=2:w=4` does not. Seed 0 has the default size.
pub fn example_nodes(registry: &Registry, system: &str, seed: u64) -> Option<usize> {
    let variant = registry.variant(system, None).ok().filter(|_| is_example(registry, system))?;
    let hooks = registry.hooks(variant.system);
    let mut parameters = variant.parameters.0.iter();
    let has_count = parameters.any(|(name, value)| matches!(value, Value::Count(_)) && !hooks.has_threshold(name));
    let keeps_claims = |count| {
        registry.variant(system, Some(count)).is_ok_and(|resized| resized.system.claims == variant.system.claims)
    };
    if has_count || !NODE_COUNTS.into_iter().all(keeps_claims) {
        return None;
    }

    if seed == 0 {
        return Some(Config::default_nodes(registry));
    }
    NODE_COUNTS.choose(&mut labeled_rng(seed, "default nodes")).copied()
}

pub(crate) fn is_example(registry: &Registry, system: &str) -> bool {
    let Ok(name) = registry.system(system).map(System::base_name) else { return false };
    match (registry.system(name), Registry::builtin().system(name)) {
        (Ok(system), Ok(example)) => std::ptr::eq(system, example),
        _ => false,
    }
}
