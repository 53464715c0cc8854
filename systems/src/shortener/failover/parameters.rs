//! The parameters of `redis-failover`, and the guarantee that follows from them.

use netsplit_runtime::system::parameters::{Consequences, Design, Domain, Parameter, Parameters, REGION, Value};

use super::{CLAIMS, REDIS_FAILOVER, REDIS_WAIT, VariantConfig};
use crate::system::System;
use crate::system::description::SystemDescription;

const WAIT: Parameter = Parameter {
    name: "wait",
    about: "The replicas, besides the primary, that must have a write before it is acknowledged, as with Redis's `WAIT`. \
            No number makes a failover safe.",
    domain: Domain::OtherReplicas,
    default: "0",
};

pub(super) const WAIT_FOR_MAJORITY: Parameters = Parameters(&[(WAIT.name, Value::Majority)]);

const WAITING: System = System {
    story: SystemDescription {
        mechanism: "One primary executes every operation immediately and replicates its log. It acknowledges a write \
                    once enough replicas have received it. At a failover, the sentinels promote the replica with the \
                    longest log.",
        ..REDIS_WAIT.story
    },
    ..REDIS_WAIT
};

pub(crate) const DESIGN: Design = Design {
    system: REDIS_FAILOVER.name,
    parameters: &[WAIT, REGION],
    presets: &[("redis-wait", WAIT_FOR_MAJORITY)],
    derive: |parameters, node_count| {
        let waits = VariantConfig::new(parameters, node_count).replicas_to_wait_for > 0;
        let texts = if waits { WAITING } else { REDIS_FAILOVER };
        // The catalog entries also make the false claim that a failover is safe.
        Ok(Consequences::new(System { claims: &CLAIMS[..1], start: REDIS_FAILOVER.start, ..texts }))
    },
};

impl VariantConfig {
    /// Returns the settings for a cluster of `node_count` nodes.
    pub(super) fn new(parameters: Parameters, node_count: usize) -> VariantConfig {
        let replicas_to_wait_for = parameters.count(&WAIT, node_count).unwrap_or(0);
        VariantConfig { replicas_to_wait_for, longest_log_wins: false }
    }
}
