//! The log on the disk (`LATEST.LOG`): what was committed, and which copies were active.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::message::{ActiveReplicas, Tid};
use super::records::{Tables, Write};

/// The file.
pub(super) const LATEST_LOG: &str = "LATEST.LOG";

/// After so many records the log is dumped: one record with all tables takes the place of all (`dump_log_write_threshold`).
pub(super) const DUMP_THRESHOLD: usize = 1000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Entry {
    /// The node is started for the so many-th time.
    Started(u64),
    Committed(Tid, Vec<Write>),
    /// These copies are active, and no others. Mnesia notes a `mnesia_down` for each node that is not among them any more.
    Active(ActiveReplicas),
    /// `set_master_nodes`: the next start loads the copy of this node.
    Master(Arc<str>),
    /// All tables as they are.
    Dump(Tables),
}

/// What all entries together say.
#[derive(Debug, Default)]
pub(super) struct RecoveredState {
    pub(super) incarnations: u64,
    pub(super) tables: Tables,
    /// `None` on a new disk.
    pub(super) active: Option<ActiveReplicas>,
    pub(super) master: Option<Arc<str>>,
    /// How many entries there are.
    pub(super) entry_count: usize,
}

impl Extend<Entry> for RecoveredState {
    fn extend<I: IntoIterator<Item = Entry>>(&mut self, entries: I) {
        for entry in entries {
            self.entry_count += 1;
            match entry {
                Entry::Started(incarnations) => self.incarnations = incarnations,
                Entry::Committed(tid, writes) => self.tables.apply(&tid, &writes),
                Entry::Active(copies) => self.active = Some(copies),
                Entry::Master(master) => self.master = Some(master),
                Entry::Dump(tables) => self.tables = tables,
            }
        }
    }
}
