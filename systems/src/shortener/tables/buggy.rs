//! Buggy variants of `tables`. Each variant disables one rule but still claims linearizability.

use super::{DEFAULT_CONFIG, Rule, TABLES, VariantConfig, start};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{
    ANY_CYCLE_ANOMALY, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES, SystemDescription, TORN_TRANSACTION_ANOMALIES,
};
use crate::system::{Level, System, claims, fixed_in};

/// The correct system with its claim marked as weakened, so that the checkers must refute the claim.
const WEAKENED: System = System { claims: &[claims::weakened(Level::Linearizable, claims::CRASH_ONLY)], ..TABLES };

const fn config_without(rule: Rule) -> VariantConfig {
    VariantConfig { disabled_rule: Some(rule), ..DEFAULT_CONFIG }
}

/// A buggy variant in which the first node to start determines the contents of the tables, even if its replica is
/// outdated.
pub const TABLES_FORCE_LOAD: System = System {
    name: "tables-force-load",
    about: "`tables`, but a starting node force-loads its own tables after half a second (force_load_table)",
    gives_up: "durability: if an outdated node restarts first, the writes that it missed are lost",
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a starting node waits only half a second for nodes that may \
                    have newer tables. It then force-loads its own replica.",
        failures: &[fixed_in(
            "tables",
            LOST_WRITE_ANOMALIES,
            "Wait for the node that went down last (`wait_for_tables` without a timeout).",
            "The tables are unavailable until that node is back.",
        )],
    },
    start: |node| start(node, config_without(Rule::AwaitNewestReplica)),
    ..WEAKENED
};

pub(crate) const TABLES_FORCE_LOAD_FLAW: Flaw = Flaw::trade_off(
    &TABLES_FORCE_LOAD,
    "tables",
    "a starting node waits only half a second for replicas that may be newer, and then loads its own \
     tables",
    source_file!("shortener/tables/loader.rs"),
    &[Trigger::new("set", "crash", bugs::LOST_WRITES)],
);

/// A buggy variant in which reads take no locks, so a read can observe a partially applied commit.
pub const TABLES_DIRTY_READ: System = System {
    name: "tables-dirty-read",
    about: "`tables`, but reads take no locks (dirty_read)",
    gives_up: "isolation: a transaction can see only part of another transaction's writes",
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a read returns the local value without taking a lock.",
        failures: &[fixed_in(
            "tables",
            &[
                "stale-read",
                "non-linearizable",
                "torn-swap",
                "fractured-read",
                "incompatible-order",
                ANY_CYCLE_ANOMALY,
                "lost",
            ],
            "Take a read lock inside the transaction (`mnesia:read/1`).",
            "A read waits for any transaction that is writing the record.",
        )],
    },
    start: |node| start(node, config_without(Rule::LockReads)),
    ..WEAKENED
};

pub(crate) const TABLES_DIRTY_READ_FLAW: Flaw = Flaw::bug(
    &TABLES_DIRTY_READ,
    "tables",
    "transactions do not take read locks",
    source_file!("shortener/tables/transaction.rs"),
    &[Trigger::new("append", "none", bugs::SKEWED_READS)],
);

/// A buggy variant in which two nodes can write the same record concurrently.
pub const TABLES_LOCAL_LOCK: System = System {
    name: "tables-local-lock",
    about: "`tables`, but a write locks only the local replica",
    gives_up: "isolation: transactions on different nodes overwrite each other",
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a transaction takes write locks only on its local replica.",
        failures: &[fixed_in(
            "tables",
            TORN_TRANSACTION_ANOMALIES,
            "Take each write lock on every active replica.",
            "One round trip to all replicas per written record.",
        )],
    },
    start: |node| start(node, config_without(Rule::LockEveryReplica)),
    ..WEAKENED
};

pub(crate) const TABLES_LOCAL_LOCK_FLAW: Flaw = Flaw::bug(
    &TABLES_LOCAL_LOCK,
    "tables",
    "a write locks only the local replica",
    source_file!("shortener/tables/transaction.rs"),
    &[Trigger::new("swap", "none", bugs::TORN_TRANSACTIONS)],
);

/// A buggy variant that never syncs commits and leaves flushing the log to the operating system.
pub const TABLES_NO_SYNC: System = System {
    name: "tables-no-sync",
    about: "`tables` without fsync on commit, like `mnesia:transaction/1` without `sync_log/0`",
    gives_up: "durability: recent commits are lost when all nodes lose power",
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that a commit is appended to the log without an fsync.",
        failures: &[fixed_in(
            "tables",
            LOST_WRITE_ANOMALIES,
            "Sync the log on every node before acknowledging a commit (`mnesia:sync_log/0`).",
            "One fsync on every node per commit.",
        )],
    },
    start: |node| start(node, config_without(Rule::SyncLog)),
    ..WEAKENED
};

pub(crate) const TABLES_NO_SYNC_FLAW: Flaw = Flaw::trade_off(
    &TABLES_NO_SYNC,
    "tables",
    "a commit is acknowledged before it is synced to disk",
    source_file!("shortener/tables/replica.rs"),
    &[Trigger::new("set", "power-loss", bugs::LOST_WRITES)],
);

/// A buggy variant in which a starting node serves the outdated data from its own disk.
pub const TABLES_EARLY_START: System = System {
    name: "tables-early-start",
    about: "`tables`, but a restarted node serves reads before it has loaded the latest tables",
    gives_up: "fresh reads: a node briefly returns stale data after a restart",
    story: SystemDescription {
        mechanism: "This variant is `tables`, except that reads do not wait for the tables to load.",
        failures: &[fixed_in(
            "tables",
            STALE_READ_ANOMALIES,
            "Do not serve requests until the tables are loaded (`wait_for_tables`).",
            "A restarted node takes slightly longer to become available.",
        )],
    },
    start: |node| start(node, config_without(Rule::LoadBeforeServing)),
    ..WEAKENED
};

pub(crate) const TABLES_EARLY_START_FLAW: Flaw = Flaw::bug(
    &TABLES_EARLY_START,
    "tables",
    "a starting node serves reads before it has loaded the latest tables",
    source_file!("shortener/tables/transaction.rs"),
    &[Trigger::new("register", "crash", bugs::STALE_READS)],
);
