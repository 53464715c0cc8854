//! The catalog entry of `redis`: its guarantees, and the text for listings and reports.

use super::variant::{CORRECT_CONFIG, start};
use crate::system::description::SystemDescription;
use crate::system::{FsyncPolicy, Level, Offer, System, claims};

/// The nemeses that Redis tolerates when it syncs before every reply: the minimum set, disk faults and resizes.
const TOLERATED_NEMESES: &[&str] = &[
    "none",
    "partition",
    "one-way",
    "flapping",
    "crash",
    "power-loss",
    "pause",
    "skew",
    "slow",
    "loss",
    "duplication",
    "reordering",
    "corruption",
    "slow-disk",
    "disk-full",
    "failed-sync",
    "resize",
];

/// The link shortener on a single Redis server. It is linearizable, and available only on nodes that can reach Redis.
pub const REDIS: System = System {
    name: "redis",
    about: "link shortener on a single Redis server (appendfsync always)",
    gives_up: "availability while Redis is down or unreachable",
    source: "Redis documentation, \"Transactions\" and \"Persistence\"",
    offers: Offer::ALL_SHORTENER_FEATURES,
    redis: Some(FsyncPolicy::Always),
    leads: false,
    claims: &[claims::holds(Level::Linearizable, TOLERATED_NEMESES)],
    story: SystemDescription {
        mechanism: "Every node sends all reads and writes to a single Redis server. Redis executes one command at a \
                    time, which puts all operations in one order. It syncs its append-only file before responding, so \
                    acknowledged writes are durable.",
        failures: &[],
    },
    start: |node| start(node, CORRECT_CONFIG),
};
