//! Buggy variants of `tables`. Each variant disables one rule but still claims linearizability.

use super::{CRASH_ONLY_NEMESES, DEFAULT_CONFIG, Rule, TABLES, VariantConfig, start};
use crate::system::bugs::{self, Flaw, FlawKind, Trigger, source_file};
use crate::system::description::{
    ANY_CYCLE_ANOMALY, FailureMode, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription,
    TORN_TRANSACTION_ANOMALIES,
};
use crate::system::{Claim, Level, System};

const BUGGY_CLAIMS: &[Claim] = &[Claim { level: Level::Linearizable, under: CRASH_ONLY_NEMESES, weakened: true }];

const fn config_without(rule: Rule) -> VariantConfig {
    VariantConfig { disabled_rule: Some(rule), ..DEFAULT_CONFIG }
}

/// A buggy variant in which the first node to start determines the contents of the tables, even if its replica is
/// outdated.
pub const TABLES_FORCE_LOAD: System = System {
    name: "tables-force-load",
    about: "`tables`, but a starting node force-loads its own tables after half a second (force_load_table)",
    gives_up: "durability: if an outdated node restarts first, the writes that it missed are lost",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a starting node waits only half a second for nodes that may \
                    have newer tables. It then force-loads its own replica.",
        failures: &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[],
            remedy: "Wait for the node that went down last (`wait_for_tables` without a timeout).",
            variant: Some("tables"),
            cost: "The tables are unavailable until that node is back.",
        }],
    },
    start: |node| start(node, config_without(Rule::AwaitNewestReplica)),
    ..TABLES
};

pub(crate) const TABLES_FORCE_LOAD_FLAW: Flaw = Flaw {
    variant: &TABLES_FORCE_LOAD,
    kind: FlawKind::TradeOff,
    correct_system: "tables",
    description: "a starting node waits only half a second for replicas that may be newer, and then loads its own \
                  tables",
    source: source_file!("shortener/tables/loader.rs"),
    triggers: &[Trigger { workload: "set", nemesis: "crash", anomalies: bugs::LOST_WRITES }],
};

/// A buggy variant in which reads take no locks, so a read can observe a partially applied commit.
pub const TABLES_DIRTY_READ: System = System {
    name: "tables-dirty-read",
    about: "`tables`, but reads take no locks (dirty_read)",
    gives_up: "isolation: a transaction can see only part of another transaction's writes",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a read returns the local value without taking a lock.",
        failures: &[FailureMode {
            anomalies: &[
                "stale-read",
                "non-linearizable",
                "torn-swap",
                "fractured-read",
                "incompatible-order",
                ANY_CYCLE_ANOMALY,
                "lost",
            ],
            steps: &[],
            remedy: "Take a read lock inside the transaction (`mnesia:read/1`).",
            variant: Some("tables"),
            cost: "A read waits for any transaction that is writing the record.",
        }],
    },
    start: |node| start(node, config_without(Rule::LockReads)),
    ..TABLES
};

pub(crate) const TABLES_DIRTY_READ_FLAW: Flaw = Flaw {
    variant: &TABLES_DIRTY_READ,
    kind: FlawKind::Bug,
    correct_system: "tables",
    description: "transactions do not take read locks",
    source: source_file!("shortener/tables/transaction.rs"),
    triggers: &[Trigger { workload: "append", nemesis: "none", anomalies: bugs::SKEWED_READS }],
};

/// A buggy variant in which two nodes can write the same record concurrently.
pub const TABLES_LOCAL_LOCK: System = System {
    name: "tables-local-lock",
    about: "`tables`, but a write locks only the local replica",
    gives_up: "isolation: transactions on different nodes overwrite each other",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a transaction takes write locks only on its local replica.",
        failures: &[FailureMode {
            anomalies: TORN_TRANSACTION_ANOMALIES,
            steps: &[],
            remedy: "Take each write lock on every active replica.",
            variant: Some("tables"),
            cost: "One round trip to all replicas per written record.",
        }],
    },
    start: |node| start(node, config_without(Rule::LockEveryReplica)),
    ..TABLES
};

pub(crate) const TABLES_LOCAL_LOCK_FLAW: Flaw = Flaw {
    variant: &TABLES_LOCAL_LOCK,
    kind: FlawKind::Bug,
    correct_system: "tables",
    description: "a write locks only the local replica",
    source: source_file!("shortener/tables/transaction.rs"),
    triggers: &[Trigger { workload: "swap", nemesis: "none", anomalies: bugs::TORN_TRANSACTIONS }],
};

/// A buggy variant that never syncs commits and leaves flushing the log to the operating system.
pub const TABLES_NO_SYNC: System = System {
    name: "tables-no-sync",
    about: "`tables` without fsync on commit, like `mnesia:transaction/1` without `sync_log/0`",
    gives_up: "durability: recent commits are lost when all nodes lose power",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a commit is appended to the log without an fsync.",
        failures: &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            steps: &[],
            remedy: "Sync the log on every node before acknowledging a commit (`mnesia:sync_log/0`).",
            variant: Some("tables"),
            cost: "One fsync on every node per commit.",
        }],
    },
    start: |node| start(node, config_without(Rule::SyncLog)),
    ..TABLES
};

pub(crate) const TABLES_NO_SYNC_FLAW: Flaw = Flaw {
    variant: &TABLES_NO_SYNC,
    kind: FlawKind::TradeOff,
    correct_system: "tables",
    description: "a commit is acknowledged before it is synced to disk",
    source: source_file!("shortener/tables/replica.rs"),
    triggers: &[Trigger { workload: "set", nemesis: "power-loss", anomalies: bugs::LOST_WRITES }],
};

/// A buggy variant in which a starting node serves the outdated data from its own disk.
pub const TABLES_EARLY_START: System = System {
    name: "tables-early-start",
    about: "`tables`, but a restarted node serves reads before it has loaded the latest tables",
    gives_up: "fresh reads: a node briefly returns stale data after a restart",
    claims: BUGGY_CLAIMS,
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that reads do not wait for the tables to load.",
        failures: &[FailureMode {
            anomalies: STALE_READ_ANOMALIES,
            steps: &[],
            remedy: "Do not serve requests until the tables are loaded (`wait_for_tables`).",
            variant: Some("tables"),
            cost: "A restarted node takes slightly longer to become available.",
        }],
    },
    start: |node| start(node, config_without(Rule::LoadBeforeServing)),
    ..TABLES
};

pub(crate) const TABLES_EARLY_START_FLAW: Flaw = Flaw {
    variant: &TABLES_EARLY_START,
    kind: FlawKind::Bug,
    correct_system: "tables",
    description: "a starting node serves reads before it has loaded the latest tables",
    source: source_file!("shortener/tables/transaction.rs"),
    triggers: &[Trigger { workload: "register", nemesis: "crash", anomalies: bugs::STALE_READS }],
};
