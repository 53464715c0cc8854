//! The parameters of `redis-failover`, and the guarantee that follows from them.

use std::time::Duration;

use netsplit_runtime::system::parameters::{
    Consequences, Design, Domain, Hazard, Parameter, Parameters, REGION, Value, Weakness,
};

use super::sentinel::MAX_FAILOVER_DELAY;
use super::{CLAIMS, REDIS_FAILOVER, REDIS_WAIT, Replication, VariantConfig};
use crate::redis::AppendFsync;
use crate::shortener::redis::parameters::{FSYNC, NEVER_SYNCS, SYNCS_EVERY_SECOND};
use crate::system::description::SystemDescription;
use crate::system::{Claim, Level, Offer, System};

const WAIT: Parameter = Parameter {
    name: "wait",
    about: "The replicas, besides the primary, that must have a write before it is acknowledged, as with Redis's `WAIT`. \
            No number makes a failover safe.",
    domain: Domain::OtherReplicas,
    default: "0",
};

const READS: Parameter = Parameter {
    name: "reads",
    about: "With `replica`, every node serves reads from its own copy, and counts no clicks.",
    domain: Domain::Choice(&["primary", "replica"]),
    default: "primary",
};

const MIN_REPLICAS_TO_WRITE: Parameter = Parameter {
    name: "min-replicas-to-write",
    about: "The primary rejects writes unless this many replicas are connected and have an acceptable lag.",
    domain: Domain::OtherReplicas,
    default: "0",
};

const MIN_REPLICAS_MAX_LAG: Parameter = Parameter {
    name: "min-replicas-max-lag",
    about: "The longest acceptable time since a replica's last acknowledgment.",
    domain: Domain::Duration(Duration::from_secs(1), Duration::from_mins(1)),
    default: "10s",
};

const DEFAULT_MAX_LAG: Duration = Duration::from_secs(10);

const DOWN_AFTER: Parameter = Parameter {
    name: "down-after",
    about: "How long the primary must be silent before a failover. Sentinel's default is 30s.",
    domain: Domain::Duration(Duration::from_millis(100), Duration::from_mins(1)),
    default: "1s, multiplied like the other timeouts",
};

const REPLICATION: Parameter = Parameter {
    name: "replication",
    about: "`stream` sends each write at once, as Redis does. `batch` first waits for the previous acknowledgment.",
    domain: Domain::Choice(&["stream", "batch"]),
    default: "stream if one of the six preceding parameters is changed, or is named in a comparison; otherwise batch",
};

const BATCHED_REPLICATION: (&str, Value) = (REPLICATION.name, Value::Word("batch"));

/// The parameters that describe a Redis deployment, and therefore select Redis's kind of replication.
const REDIS_SETTINGS: [Parameter; 6] = [WAIT, READS, MIN_REPLICAS_TO_WRITE, MIN_REPLICAS_MAX_LAG, DOWN_AFTER, FSYNC];

pub(super) const WAIT_FOR_MAJORITY: Parameters = Parameters(&[(WAIT.name, Value::Majority), BATCHED_REPLICATION]);

const WAITING: System = System {
    story: SystemDescription {
        mechanism: "One primary executes every operation immediately and replicates its log. It acknowledges a write \
                    once enough replicas have received it. At a failover, the sentinels promote the replica with the \
                    longest log.",
        ..REDIS_WAIT.story
    },
    ..REDIS_WAIT
};

/// A replica is read-only, so it cannot count a click. `wait=all` does not make its reads linearizable, because the
/// nodes apply a write at different times.
const WITH_REPLICA_READS: System = System {
    gives_up: "fresh reads, and durability: a failover can lose acknowledged writes",
    offers: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet, Offer::Delete],
    claims: &[Claim { level: Level::Timeline, ..CLAIMS[0] }],
    story: SystemDescription {
        mechanism: "One primary executes every write immediately and replicates its log. Every node serves reads from \
                    its own copy. When a majority of the sentinels agree that the primary is down, they promote a \
                    replica and start a new epoch.",
        ..REDIS_FAILOVER.story
    },
    ..REDIS_FAILOVER
};

const WEAKNESSES: &[Weakness] = &[
    SYNCS_EVERY_SECOND,
    NEVER_SYNCS,
    Weakness {
        parameter: READS.name,
        value: Some(Value::Word("replica")),
        effect: "each node serves reads from its own copy, which can lag behind the primary",
        safer_values: &[Value::Word("primary")],
        hazard: None,
        example: None,
    },
    Weakness {
        parameter: WAIT.name,
        value: None,
        effect: "the primary acknowledges a write before a majority has it",
        safer_values: &[Value::Majority],
        hazard: Some(Hazard::Failover),
        example: Some("redis-failover"),
    },
];

pub(crate) const DESIGN: Design = Design {
    system: REDIS_FAILOVER.name,
    parameters: &[WAIT, READS, MIN_REPLICAS_TO_WRITE, MIN_REPLICAS_MAX_LAG, DOWN_AFTER, FSYNC, REPLICATION, REGION],
    weaknesses: WEAKNESSES,
    presets: &[("redis-wait", WAIT_FOR_MAJORITY)],
    described_defaults,
    has_initial_leader: true,
    derive: &derive,
};

fn described_defaults(parameters: Parameters) -> Parameters {
    const ONE_SECOND: (&str, Value) = (DOWN_AFTER.name, Value::Duration(Duration::from_secs(1)));

    if has_redis_setting(parameters) {
        Parameters(&[ONE_SECOND, (REPLICATION.name, Value::Word("stream"))])
    } else {
        Parameters(&[ONE_SECOND, BATCHED_REPLICATION])
    }
}

fn has_redis_setting(parameters: Parameters) -> bool {
    REDIS_SETTINGS.iter().any(|parameter| parameters.get(parameter).is_some())
}

fn derive(parameters: Parameters, node_count: usize) -> Result<Consequences, &'static str> {
    let config = VariantConfig::new(parameters, node_count);
    let limits_lag = config.min_replicas_to_write > 0;
    if limits_lag && config.replication == Replication::Batch {
        return Err("`min-replicas-to-write` needs streaming replication; remove `replication=batch`");
    }
    if config.syncs_in_background() && config.replication == Replication::Batch {
        return Err("`fsync=everysec` and `fsync=no` need streaming replication; remove `replication=batch`");
    }

    let mut system = if config.reads_from_replicas {
        WITH_REPLICA_READS
    } else {
        let texts = if config.replicas_to_wait_for > 0 { WAITING } else { REDIS_FAILOVER };
        // The catalog entries also make the false claim that a failover is safe.
        System { claims: &CLAIMS[..1], start: REDIS_FAILOVER.start, ..texts }
    };
    if config.syncs_in_background() {
        // Only the description changes, because the claims already exclude a power loss.
        system.gives_up = if config.reads_from_replicas {
            "fresh reads, and durability: a failover or a power loss can lose acknowledged writes"
        } else {
            "durability: a failover or a power loss can lose acknowledged writes"
        };
    }

    // A failover is complete once a replica has been promoted and the old primary has stopped accepting writes.
    let promotion_time = config.down_after.map_or(Duration::ZERO, |down_after| down_after + MAX_FAILOVER_DELAY);
    let rejection_time = if limits_lag { config.min_replicas_max_lag } else { Duration::ZERO };
    Ok(Consequences { election_time: promotion_time.max(rejection_time), ..Consequences::new(system) })
}

impl VariantConfig {
    /// Returns whether a node acknowledges and replicates entries that a power loss can erase.
    pub(super) fn syncs_in_background(self) -> bool {
        self.fsync != AppendFsync::Always
    }

    /// Returns the settings for a cluster of `node_count` nodes.
    pub(super) fn new(parameters: Parameters, node_count: usize) -> VariantConfig {
        let streams = parameters.word(&REPLICATION).map_or(has_redis_setting(parameters), |word| word == "stream");
        VariantConfig {
            replicas_to_wait_for: parameters.count(&WAIT, node_count).unwrap_or(0),
            longest_log_wins: false,
            reads_from_replicas: parameters.word(&READS) == Some("replica"),
            min_replicas_to_write: parameters.count(&MIN_REPLICAS_TO_WRITE, node_count).unwrap_or(0),
            min_replicas_max_lag: parameters.duration(&MIN_REPLICAS_MAX_LAG).unwrap_or(DEFAULT_MAX_LAG),
            down_after: parameters.duration(&DOWN_AFTER),
            fsync: AppendFsync::from_parameters(parameters),
            replication: if streams { Replication::Stream } else { Replication::Batch },
        }
    }
}
