//! Buggy variants of `redis`. Each variant breaks one rule but still claims linearizability.

use super::REDIS;
use super::variant::{CORRECT_CONFIG, VariantConfig, start};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{
    DUPLICATE_EXECUTION_ANOMALIES, FailureMode, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription,
};
use crate::system::{FsyncPolicy, Level, System, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System = System { claims: claims::WEAKENED_LINEARIZABLE, ..REDIS };

/// A buggy variant in which Redis replies up to one second before the data is durable.
pub const REDIS_EVERYSEC: System = System {
    name: "redis-everysec",
    about: "`redis` with appendfsync everysec",
    gives_up: "durability: acknowledged writes are lost when the Redis host loses power",
    redis: Some(FsyncPolicy::EverySecond),
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server, which executes one command at a \
                    time. Redis responds from memory and syncs its append-only file only once per second.",
        failures: &[fixed_in(
            "redis",
            LOST_WRITE_ANOMALIES,
            "Sync the append-only file before responding (appendfsync always).",
            "One fsync per batch of commands, which delays every response.",
        )],
    },
    ..WEAKENED
};

pub(crate) const REDIS_EVERYSEC_FLAW: Flaw = Flaw::trade_off(
    &REDIS_EVERYSEC,
    "redis",
    "Redis acknowledges writes immediately but syncs them to disk only once per second",
    bugs::SourceFile { path: "systems/runtime/src/redis/host.rs", text: crate::redis::HOST_SOURCE },
    &[Trigger::new("set", "power-loss", bugs::LOST_WRITES), Trigger::new("lock", "power-loss", bugs::TWO_LOCK_HOLDERS)],
);

/// A buggy variant in which recovery from a power loss truncates only part of a torn transaction. Redis itself has this
/// bug.
pub const REDIS_TORN_MULTI: System = System {
    name: "redis-torn-multi",
    about: "`redis` with the recovery bug of Redis 7.0: a torn transaction stays open in the append-only file",
    gives_up: "durability: writes acknowledged after a torn transaction can be lost at the next restart",
    source: "valkey-io/valkey#4342; seen with redis-server 7.0.15",
    redis: Some(FsyncPolicy::AlwaysLeavingOpen),
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server, which syncs its append-only file \
                    before responding. On startup, Redis truncates a torn command but leaves the rest of its \
                    transaction in the file.",
        failures: &[fixed_in(
            "redis",
            LOST_WRITE_ANOMALIES,
            "Truncate the file before the MULTI, as Valkey does since valkey-io/valkey#4342.",
            "None, because the truncated commands were never acknowledged. On a server without this fix, run \
             BGREWRITEAOF after every power loss.",
        )],
    },
    ..WEAKENED
};

pub(crate) const REDIS_TORN_MULTI_FLAW: Flaw = Flaw::bug(
    &REDIS_TORN_MULTI,
    "redis",
    "recovery leaves a half-written transaction open in the append-only file, so the next recovery \
     treats later writes as part of it",
    bugs::SourceFile { path: "systems/runtime/src/redis/aof.rs", text: crate::redis::AOF_SOURCE },
    &[Trigger::new("register", "power-loss", bugs::STALE_READS)],
);

/// The failure of every system that serves reads from a cache in front of Redis.
pub(crate) const STALE_CACHE_FAILURE: FailureMode = fixed_in(
    "redis",
    STALE_READ_ANOMALIES,
    "Read from Redis on every request.",
    "One round trip to Redis per read, and no reads while Redis is unreachable.",
);

/// A buggy variant in which a node caches every target that it reads and never invalidates it.
pub const STALE_CACHE: System = System {
    name: "redis-stale-cache",
    about: "`redis`, but nodes serve reads from a cache that is never invalidated",
    gives_up: "fresh reads",
    claims: &[claims::weakened(Level::Linearizable, &["none"])],
    story: SystemDescription {
        mechanism: "All writes go to a single Redis server. A node reads each link from Redis only once, and serves \
                    all later reads of that link from its local cache.",
        failures: &[STALE_CACHE_FAILURE],
    },
    start: |node| start(node, VariantConfig { always_read_redis: false, ..CORRECT_CONFIG }),
    ..REDIS
};

pub(crate) const STALE_CACHE_FLAW: Flaw = Flaw::bug(
    &STALE_CACHE,
    "redis",
    "each node serves reads from a cache that is never invalidated",
    source_file!("shortener/redis/variant.rs"),
    &[Trigger::new("register", "none", bugs::STALE_READS)],
);

/// A buggy variant that retries commands that may already have been executed.
pub const REDIS_RESEND: System = System {
    name: "redis-resend",
    about: "`redis`, but a node retries a command when Redis does not respond",
    gives_up: "exactly-once execution: a retry can count a redirect twice or overwrite a newer URL",
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server. When a command times out, the \
                    node sends it again.",
        failures: &[fixed_in(
            "redis",
            DUPLICATE_EXECUTION_ANOMALIES,
            "Never retry a command that may already have been executed.",
            "The client gets an unknown outcome after a timeout. Safe retries require an idempotency key.",
        )],
    },
    start: |node| start(node, VariantConfig { never_retries: false, ..CORRECT_CONFIG }),
    ..WEAKENED
};

pub(crate) const REDIS_RESEND_FLAW: Flaw = Flaw::bug(
    &REDIS_RESEND,
    "redis",
    "a node sends a command again when it gets no response from Redis",
    source_file!("shortener/redis/mod.rs"),
    &[Trigger::new("counter", "slow", bugs::OVERCOUNTS)],
);

/// A buggy variant in which two concurrent compare-and-sets can both read the old target and both succeed.
pub const REDIS_CAS_RACE: System = System {
    name: "redis-cas-race",
    about: "`redis`, but compare-and-set is a separate read and write without WATCH",
    gives_up: "atomic compare-and-set: two competing clients can both succeed",
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server. For a compare-and-set, the node \
                    reads the URL, compares it locally and then writes. It does not use WATCH to detect a concurrent \
                    write.",
        failures: &[fixed_in(
            "redis",
            &["lost-update", "non-linearizable", "stale-read"],
            "Watch the link between the read and the write (WATCH, MULTI, EXEC).",
            "One extra command, and a retry after each conflicting write.",
        )],
    },
    start: |node| start(node, VariantConfig { use_watch: false, ..CORRECT_CONFIG }),
    ..WEAKENED
};

pub(crate) const REDIS_CAS_RACE_FLAW: Flaw = Flaw::bug(
    &REDIS_CAS_RACE,
    "redis",
    "compare-and-set is a separate read and write without WATCH",
    source_file!("shortener/redis/mod.rs"),
    &[Trigger::new("register", "none", bugs::STALE_READS_OR_LOST_UPDATES)],
);
