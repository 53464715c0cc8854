//! The on-disk log (`LATEST.LOG`), which records committed transactions and the set of active replicas.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::message::{ActiveReplicas, Tid};
use super::records::{Tables, Write};

/// The name of the log file.
pub(super) const LATEST_LOG: &str = "LATEST.LOG";

/// The number of records after which the log is compacted into a dump of all tables (`dump_log_write_threshold`).
pub(super) const DUMP_THRESHOLD: usize = 1000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Entry {
    /// The node started. The value is the number of times it has started so far.
    Started(u64),
    Committed(Tid, Vec<Write>),
    /// The complete set of active replicas. Mnesia instead logs a `mnesia_down` for each node that leaves the set.
    Active(ActiveReplicas),
    /// Records `set_master_nodes`: on its next start, the node loads its tables from the named node.
    Master(Arc<str>),
    /// A snapshot of all tables.
    Dump(Tables),
}

/// The state that results from replaying all log entries.
#[derive(Debug, Default)]
pub(super) struct RecoveredState {
    pub(super) incarnation_count: u64,
    pub(super) tables: Tables,
    /// The replicas that were last recorded as active, or `None` on a new disk.
    pub(super) active_replicas: Option<ActiveReplicas>,
    /// The node from which the operator has directed this node to load its tables.
    pub(super) master: Option<Arc<str>>,
    /// The number of entries in the log.
    pub(super) entry_count: usize,
}

impl Extend<Entry> for RecoveredState {
    fn extend<I: IntoIterator<Item = Entry>>(&mut self, entries: I) {
        for entry in entries {
            self.entry_count += 1;
            match entry {
                Entry::Started(incarnation_count) => self.incarnation_count = incarnation_count,
                Entry::Committed(txn_id, writes) => self.tables.apply(&txn_id, &writes),
                Entry::Active(active_replicas) => self.active_replicas = Some(active_replicas),
                Entry::Master(master) => self.master = Some(master),
                Entry::Dump(tables) => self.tables = tables,
            }
        }
    }
}
