//! Buggy variants of `redis`. Each variant breaks one rule but still claims linearizability.

use super::REDIS;
use super::variant::{CORRECT_CONFIG, VariantConfig, start};
use crate::system::bugs::{self, Flaw, FlawKind, Trigger, source_file};
use crate::system::description::{
    DUPLICATE_EXECUTION_ANOMALIES, FailureMode, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription,
};
use crate::system::{Claim, FsyncPolicy, Level, System, claims};

/// A buggy variant in which Redis replies up to one second before the data is durable.
pub const REDIS_EVERYSEC: System = System {
    name: "redis-everysec",
    about: "`redis` with appendfsync everysec",
    gives_up: "durability: acknowledged writes are lost when the Redis host loses power",
    redis: Some(FsyncPolicy::EverySecond),
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server, which executes one command at a \
                    time. Redis responds from memory and syncs its append-only file only once per second.",
        failures: &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[],
            remedy: "Sync the append-only file before responding (appendfsync always).",
            variant: Some("redis"),
            cost: "One fsync per batch of commands, which delays every response.",
        }],
    },
    ..REDIS
};

pub(crate) const REDIS_EVERYSEC_FLAW: Flaw = Flaw {
    variant: &REDIS_EVERYSEC,
    kind: FlawKind::TradeOff,
    correct_system: "redis",
    description: "Redis acknowledges writes immediately but syncs them to disk only once per second",
    source: bugs::SourceFile { path: "systems/runtime/src/redis/host.rs", text: crate::redis::HOST_SOURCE },
    triggers: &[
        Trigger { workload: "set", nemesis: "power-loss", anomalies: bugs::LOST_WRITES },
        Trigger { workload: "lock", nemesis: "power-loss", anomalies: bugs::TWO_LOCK_HOLDERS },
    ],
};

/// A buggy variant in which recovery from a power loss truncates only part of a torn transaction. Redis itself has this
/// bug.
pub const REDIS_TORN_MULTI: System = System {
    name: "redis-torn-multi",
    about: "`redis` with the recovery bug of Redis 7.0: a torn transaction stays open in the append-only file",
    gives_up: "durability: writes acknowledged after a torn transaction can be lost at the next restart",
    source: "valkey-io/valkey#4342; seen with redis-server 7.0.15",
    redis: Some(FsyncPolicy::AlwaysLeavingOpen),
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server, which syncs its append-only file \
                    before responding. On startup, Redis truncates a torn command but leaves the rest of its \
                    transaction in the file.",
        failures: &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[],
            remedy: "Truncate the file before the MULTI, as Valkey does since valkey-io/valkey#4342.",
            variant: Some("redis"),
            cost: "None, because the truncated commands were never acknowledged. On a server without this fix, run \
                   BGREWRITEAOF after every power loss.",
        }],
    },
    ..REDIS
};

pub(crate) const REDIS_TORN_MULTI_FLAW: Flaw = Flaw {
    variant: &REDIS_TORN_MULTI,
    kind: FlawKind::Bug,
    correct_system: "redis",
    description: "recovery leaves a half-written transaction open in the append-only file, so the next recovery \
                  treats later writes as part of it",
    source: bugs::SourceFile { path: "systems/runtime/src/redis/aof.rs", text: crate::redis::AOF_SOURCE },
    triggers: &[Trigger { workload: "register", nemesis: "power-loss", anomalies: bugs::STALE_READS }],
};

/// The failure of every system that serves reads from a cache in front of Redis.
pub(crate) const STALE_CACHE_FAILURE: FailureMode = FailureMode {
    anomalies: STALE_READ_ANOMALIES,
    steps: &[],
    remedy: "Read from Redis on every request.",
    variant: Some("redis"),
    cost: "One round trip to Redis per read, and no reads while Redis is unreachable.",
};

/// A buggy variant in which a node caches every target that it reads and never invalidates it.
pub const STALE_CACHE: System = System {
    name: "redis-stale-cache",
    about: "`redis`, but nodes serve reads from a cache that is never invalidated",
    gives_up: "fresh reads",
    claims: &[Claim { level: Level::Linearizable, under: &["none"], weakened: true }],
    story: SystemDescription {
        mechanism: "All writes go to a single Redis server. A node reads each link from Redis only once, and serves \
                    all later reads of that link from its local cache.",
        failures: &[STALE_CACHE_FAILURE],
    },
    start: |node| start(node, VariantConfig { always_read_redis: false, ..CORRECT_CONFIG }),
    ..REDIS
};

pub(crate) const STALE_CACHE_FLAW: Flaw = Flaw {
    variant: &STALE_CACHE,
    kind: FlawKind::Bug,
    correct_system: "redis",
    description: "each node serves reads from a cache that is never invalidated",
    source: source_file!("shortener/redis/variant.rs"),
    triggers: &[Trigger { workload: "register", nemesis: "none", anomalies: bugs::STALE_READS }],
};

/// A buggy variant that retries commands that may already have been executed.
pub const REDIS_RESEND: System = System {
    name: "redis-resend",
    about: "`redis`, but a node retries a command when Redis does not respond",
    gives_up: "exactly-once execution: a retry can count a redirect twice or overwrite a newer URL",
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server. When a command times out, the \
                    node sends it again.",
        failures: &[FailureMode {
            anomalies: DUPLICATE_EXECUTION_ANOMALIES,
            steps: &[],
            remedy: "Never retry a command that may already have been executed.",
            variant: Some("redis"),
            cost: "The client gets an unknown outcome after a timeout. Safe retries require an idempotency key.",
        }],
    },
    start: |node| start(node, VariantConfig { never_retries: false, ..CORRECT_CONFIG }),
    ..REDIS
};

pub(crate) const REDIS_RESEND_FLAW: Flaw = Flaw {
    variant: &REDIS_RESEND,
    kind: FlawKind::Bug,
    correct_system: "redis",
    description: "a node sends a command again when it gets no response from Redis",
    source: source_file!("shortener/redis/mod.rs"),
    triggers: &[Trigger { workload: "counter", nemesis: "slow", anomalies: bugs::OVERCOUNTS }],
};

/// A buggy variant in which two concurrent compare-and-sets can both read the old target and both succeed.
pub const REDIS_CAS_RACE: System = System {
    name: "redis-cas-race",
    about: "`redis`, but compare-and-set is a separate read and write without WATCH",
    gives_up: "atomic compare-and-set: two competing clients can both succeed",
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server. For a compare-and-set, the node \
                    reads the URL, compares it locally and then writes. It does not use WATCH to detect a concurrent \
                    write.",
        failures: &[FailureMode {
            anomalies: &["lost-update", "non-linearizable", "stale-read"],
            steps: &[],
            remedy: "Watch the link between the read and the write (WATCH, MULTI, EXEC).",
            variant: Some("redis"),
            cost: "One extra command, and a retry after each conflicting write.",
        }],
    },
    start: |node| start(node, VariantConfig { use_watch: false, ..CORRECT_CONFIG }),
    ..REDIS
};

pub(crate) const REDIS_CAS_RACE_FLAW: Flaw = Flaw {
    variant: &REDIS_CAS_RACE,
    kind: FlawKind::Bug,
    correct_system: "redis",
    description: "compare-and-set is a separate read and write without WATCH",
    source: source_file!("shortener/redis/mod.rs"),
    triggers: &[Trigger { workload: "register", nemesis: "none", anomalies: bugs::STALE_READS_OR_LOST_UPDATES }],
};
