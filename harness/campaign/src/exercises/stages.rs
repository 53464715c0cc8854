//! The stages of each exercise, their scenarios, and the rule of the exercise that each scenario tests.

use netsplit_programs::config_types::drills::{
    BASICS, CLOCKS, Drill, LOST_REPLIES, OUTAGES, PARTIAL_WRITES, PARTITIONS, PING_PARTITIONS, PING_RACES,
    PING_RESTARTS, RACES, RESTARTS, REWRITES,
};

use super::Stage;

/// A rule in the exercise's `README.md`.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Rule {
    /// The title of the rule.
    pub title: &'static str,
    /// The stage whose section states the rule. Later stages test the rule too.
    pub stage: &'static str,
}

const THE_API: Rule = Rule { title: "The API", stage: "memory" };
const THREADS: Rule = Rule { title: "Threads", stage: "memory" };
const COUNTING: Rule = Rule { title: "Counting", stage: "memory" };
const AVAILABILITY: Rule = Rule { title: "Availability", stage: "memory" };
const DURABILITY: Rule = Rule { title: "Durability", stage: "disk" };
const NO_LOCAL_STATE: Rule = Rule { title: "No local state", stage: "redis" };
const ONE_COMMAND: Rule = Rule { title: "One command", stage: "redis" };
const UNKNOWN_OUTCOMES: Rule = Rule { title: "Unknown outcomes", stage: "redis" };
const MAJORITIES: Rule = Rule { title: "Majorities", stage: "quorum" };
const UNIQUE_VERSIONS: Rule = Rule { title: "Unique versions", stage: "quorum" };
const WRITE_BACK: Rule = Rule { title: "Write-back", stage: "quorum" };
const DURABLE_VERSIONS: Rule = Rule { title: "Durable versions", stage: "quorum" };
const TIMESTAMPS: Rule = Rule { title: "Timestamps", stage: "crdt" };
const MERGING: Rule = Rule { title: "Merging", stage: "crdt" };
const RECOVERY: Rule = Rule { title: "Recovery", stage: "crdt" };
const GOSSIP: Rule = Rule { title: "Gossip", stage: "crdt" };

/// One kind of run in a stage.
#[derive(Debug)]
#[non_exhaustive]
pub struct StageScenario {
    /// The situation that the run creates.
    pub about: &'static str,
    /// The rule that the run tests.
    pub rule: Rule,
    pub(super) workload: &'static str,
    pub(super) nemesis: &'static str,
    pub(super) is_drill: bool,
}

const fn drill(drill: &Drill, rule: Rule) -> StageScenario {
    StageScenario { about: drill.about, rule, workload: drill.workload, nemesis: drill.name, is_drill: true }
}

const MEMORY: Stage = Stage {
    name: "memory",
    goal: "One node serves the API",
    needed_program: None,
    unchecked_in_real_time: &["stalled threads"],
    // The starter's `cluster.py` reads this variable. Python rarely switches threads between two system calls.
    config: "environment.SWITCH_THREADS = '1'",
    scenarios: &[drill(&BASICS, THE_API), drill(&RACES, THREADS)],
};

const DISK: Stage = Stage {
    name: "disk",
    goal: "One node keeps its data through a crash and a power loss",
    unchecked_in_real_time: &["stalled threads", "fsync", "torn writes"],
    scenarios: &[
        drill(&BASICS, THE_API),
        drill(&RACES, THREADS),
        drill(&RESTARTS, DURABILITY),
        drill(&REWRITES, DURABILITY),
        // A long log reaches code that the drills do not, such as compaction.
        StageScenario {
            about: "many links across restarts",
            rule: DURABILITY,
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
        drill(&BASICS, NO_LOCAL_STATE),
        drill(&RACES, ONE_COMMAND),
        drill(&PARTITIONS, NO_LOCAL_STATE),
        drill(&LOST_REPLIES, UNKNOWN_OUTCOMES),
        drill(&RESTARTS, NO_LOCAL_STATE),
        drill(&OUTAGES, AVAILABILITY),
        StageScenario {
            about: "aliases under partitions",
            rule: UNKNOWN_OUTCOMES,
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
        drill(&BASICS, MAJORITIES),
        drill(&RACES, UNIQUE_VERSIONS),
        drill(&PARTITIONS, MAJORITIES),
        drill(&PARTIAL_WRITES, WRITE_BACK),
        drill(&CLOCKS, UNIQUE_VERSIONS),
        drill(&LOST_REPLIES, UNKNOWN_OUTCOMES),
        drill(&RESTARTS, DURABLE_VERSIONS),
        drill(&OUTAGES, AVAILABILITY),
    ],
    ..MEMORY
};

const CRDT: Stage = Stage {
    name: "crdt",
    goal: "Three nodes serve even when isolated, and converge afterward",
    unchecked_in_real_time: &["fsync", "clock skew"],
    config: "nodes = 3\npromises = 'eventual'\navailability = 'running-nodes'",
    scenarios: &[
        drill(&BASICS, TIMESTAMPS),
        drill(&RACES, MERGING),
        drill(&PARTITIONS, GOSSIP),
        drill(&CLOCKS, TIMESTAMPS),
        drill(&RESTARTS, RECOVERY),
        drill(&OUTAGES, AVAILABILITY),
    ],
    ..MEMORY
};

pub(super) static SHORTENER_STAGES: [Stage; 5] = [MEMORY, DISK, REDIS, QUORUM, CRDT];

pub(super) static PING_PONG_STAGES: [Stage; 3] = [
    Stage { scenarios: &[drill(&PING_RACES, COUNTING)], ..MEMORY },
    Stage {
        scenarios: &[drill(&PING_RESTARTS, DURABILITY)],
        unchecked_in_real_time: &["fsync", "torn writes"],
        ..DISK
    },
    Stage { scenarios: &[drill(&PING_RESTARTS, GOSSIP), drill(&PING_PARTITIONS, GOSSIP)], ..CRDT },
];
