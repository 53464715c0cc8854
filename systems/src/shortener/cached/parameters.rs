//! The parameters of the designs with caches, and the guarantee that follows from them.

use std::time::Duration;

use netsplit_runtime::node::skipped_time::MAX_AWAITED_LIFETIME;
use netsplit_runtime::system::parameters::{
    Consequences, Design, Domain, Parameter, Parameters, REGION, Value, Weakness,
};

use super::broadcast::REDIS_CACHE;
use super::owner::REDIS_RING;
use crate::redis::AppendFsync;
use crate::shortener::redis::parameters::{FSYNC, NEVER_SYNCS, SYNCS_EVERY_SECOND, WITHOUT_POWER_LOSS};
use crate::system::description::SystemDescription;
use crate::system::{FsyncPolicy, Level, System, claims};

const TTL: Parameter = Parameter {
    name: "ttl",
    about: "How long a node serves a cached link before it asks Redis again. Updates reach the caches sooner, unless a \
            fault intervenes.",
    domain: Domain::Duration(Duration::ZERO, Duration::from_hours(24)),
    default: "400ms",
};

const BROADCAST: System = System {
    gives_up: "fresh reads: a cached link can be stale until it expires, or longer while Redis is unreachable",
    story: SystemDescription {
        mechanism: "Redis stores each link with a version number, and every node caches links. A writer broadcasts the \
                    new version, and an older version never replaces a newer one. A node revalidates an expired cache \
                    entry, provided that Redis is reachable.",
        ..REDIS_CACHE.story
    },
    ..REDIS_CACHE
};

const WEAKNESSES: &[Weakness] = &[
    SYNCS_EVERY_SECOND,
    NEVER_SYNCS,
    Weakness {
        parameter: TTL.name,
        value: None,
        effect: "a node serves a cached link for that long without asking Redis",
        safer_values: &[Value::Duration(Duration::ZERO)],
        hazard: None,
        example: None,
    },
];

pub(crate) const BROADCAST_DESIGN: Design = Design {
    system: REDIS_CACHE.name,
    parameters: &[TTL, FSYNC, REGION],
    weaknesses: WEAKNESSES,
    presets: &[],
    described_defaults: |_| Parameters::DEFAULTS,
    has_initial_leader: false,
    derive: &|parameters, _| Ok(derive(BROADCAST, parameters)),
};

pub(crate) const RING_DESIGN: Design =
    Design { system: REDIS_RING.name, derive: &|parameters, _| Ok(derive(REDIS_RING, parameters)), ..BROADCAST_DESIGN };

/// Returns how long an entry is served without revalidation. This bounds the staleness of a link once the network has
/// healed.
pub(super) fn ttl(parameters: Parameters) -> Duration {
    parameters.duration(&TTL).unwrap_or(Duration::from_millis(400))
}

fn derive(mut system: System, parameters: Parameters) -> Consequences {
    if AppendFsync::from_parameters(parameters) != AppendFsync::Always {
        system.redis = Some(FsyncPolicy::EverySecond);
        system.claims = const { &[claims::holds(Level::Timeline, WITHOUT_POWER_LOSS)] };
    }
    let cache_lifetime = ttl(parameters);
    let convergence_time = if cache_lifetime <= MAX_AWAITED_LIFETIME { cache_lifetime } else { Duration::ZERO };
    Consequences { convergence_time, cache_lifetime, ..Consequences::new(system) }
}
