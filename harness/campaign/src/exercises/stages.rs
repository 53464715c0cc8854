//! The stages of each exercise, their scenarios, and the rule of the exercise that each scenario tests.

use netsplit_core::plan::drills::{
    BASICS, CLOCKS, Drill, LOST_REPLIES, OUTAGES, PARTIAL_WRITES, PARTITIONS, PING_PARTITIONS, PING_RACES,
    PING_RESTARTS, RACES, RESTARTS,
};

use super::Stage;

/// One kind of run in a stage.
#[derive(Debug)]
#[non_exhaustive]
pub struct Scenario {
    /// The situation that the run creates.
    pub about: &'static str,
    /// The title of the rule in the exercise's `README.md` that the run tests.
    pub rule: &'static str,
    pub(super) workload: &'static str,
    pub(super) nemesis: &'static str,
    pub(super) is_drill: bool,
}

const fn drill(drill: &Drill, rule: &'static str) -> Scenario {
    Scenario { about: drill.about, rule, workload: drill.workload, nemesis: drill.name, is_drill: true }
}

const MEMORY: Stage = Stage {
    name: "memory",
    goal: "One node serves the API",
    needed_program: None,
    unchecked_in_real_time: &["stalled threads"],
    config: "",
    scenarios: &[drill(&BASICS, "The API"), drill(&RACES, "Threads")],
};

const DISK: Stage = Stage {
    name: "disk",
    goal: "One node keeps its data through a crash and a power loss",
    unchecked_in_real_time: &["stalled threads", "fsync", "torn writes"],
    scenarios: &[
        drill(&BASICS, "The API"),
        drill(&RACES, "Threads"),
        drill(&RESTARTS, "Durability"),
        // A long log reaches code that the drills do not, such as compaction.
        Scenario {
            about: "many links across restarts",
            rule: "Durability",
            workload: "set",
            nemesis: "power-off-each",
            is_drill: false,
        },
    ],
    ..MEMORY
};

const REDIS: Stage = Stage {
    name: "redis",
    goal: "Three nodes share one Redis, and do not depend on each other",
    needed_program: Some("redis-server"),
    unchecked_in_real_time: &[],
    config: r#"
        nodes = 3
        environment.REDIS = "{redis1}:6379"
        [services.redis]
        nodes = 1
        command = "redis-server --bind {address} --protected-mode no --appendonly yes --appendfsync always"
    "#,
    scenarios: &[
        drill(&BASICS, "No local state"),
        drill(&RACES, "One command"),
        drill(&PARTITIONS, "No local state"),
        drill(&LOST_REPLIES, "Unknown outcomes"),
        drill(&RESTARTS, "No local state"),
        drill(&OUTAGES, "Availability"),
        Scenario {
            about: "aliases under partitions",
            rule: "Unknown outcomes",
            workload: "claim",
            nemesis: "isolate-each",
            is_drill: false,
        },
    ],
};

const QUORUM: Stage = Stage {
    name: "quorum",
    goal: "Three nodes stay linearizable, and any two of them serve",
    unchecked_in_real_time: &["fsync", "clock skew"],
    config: "nodes = 3\napi = 'shortener-without-aliases'",
    scenarios: &[
        drill(&BASICS, "Majorities"),
        drill(&RACES, "Unique versions"),
        drill(&PARTITIONS, "Majorities"),
        drill(&PARTIAL_WRITES, "Write-back"),
        drill(&CLOCKS, "Unique versions"),
        drill(&LOST_REPLIES, "Unknown outcomes"),
        drill(&RESTARTS, "Durable versions"),
        drill(&OUTAGES, "Availability"),
    ],
    ..MEMORY
};

const CRDT: Stage = Stage {
    name: "crdt",
    goal: "Three nodes serve even when isolated, and converge afterward",
    unchecked_in_real_time: &["fsync", "clock skew"],
    config: "nodes = 3\npromises = 'eventual'\navailability = 'running-nodes'",
    scenarios: &[
        drill(&BASICS, "Timestamps"),
        drill(&RACES, "Merging"),
        drill(&PARTITIONS, "Gossip"),
        drill(&CLOCKS, "Timestamps"),
        drill(&RESTARTS, "Durable versions"),
        drill(&OUTAGES, "Availability"),
    ],
    ..MEMORY
};

pub(super) static SHORTENER_STAGES: [Stage; 5] = [MEMORY, DISK, REDIS, QUORUM, CRDT];

pub(super) static PING_PONG_STAGES: [Stage; 3] = [
    Stage { scenarios: &[drill(&PING_RACES, "Counting")], ..MEMORY },
    Stage {
        scenarios: &[drill(&PING_RESTARTS, "Durability")],
        unchecked_in_real_time: &["fsync", "torn writes"],
        ..DISK
    },
    Stage { scenarios: &[drill(&PING_RESTARTS, "Gossip"), drill(&PING_PARTITIONS, "Gossip")], ..CRDT },
];
