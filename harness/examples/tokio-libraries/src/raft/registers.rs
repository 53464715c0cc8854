//! The state machine, which openraft rebuilds from the log after a crash. The store's config turns snapshots off.

use std::collections::HashMap;
use std::io::Cursor;
use std::sync::{Arc, Mutex};

use netsplit_testing::prelude::Node;
use openraft::storage::RaftStateMachine;
use openraft::{
    AnyError, EmptyNode, Entry, EntryPayload, LogId, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError,
    StorageIOError, StoredMembership,
};

use super::log::StorageResult;
use super::{Command, Types};

#[derive(Clone)]
pub struct Registers {
    node: Node,
    numbers: Arc<Mutex<HashMap<String, Option<i64>>>>,
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, EmptyNode>,
}

impl Registers {
    pub fn new(node: &Node) -> Registers {
        Registers {
            node: node.clone(),
            numbers: Arc::default(),
            applied: None,
            membership: StoredMembership::default(),
        }
    }

    pub fn get(&self, key: &str) -> Option<i64> {
        self.numbers.lock().expect("the mutex is not poisoned").get(key).copied().flatten()
    }

    fn apply_entry(&mut self, entry: Entry<Types>) {
        self.applied = Some(entry.log_id);

        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Membership(membership) => self.membership = StoredMembership::new(self.applied, membership),
            EntryPayload::Normal(Command { key, number }) => {
                self.node.board.record_value(&self.node.id, &key, number.map(|number| number.to_string()));
                self.numbers.lock().expect("the mutex is not poisoned").insert(key, number);
            }
        }
    }
}

impl RaftStateMachine<Types> for Registers {
    type SnapshotBuilder = Registers;

    async fn applied_state(&mut self) -> StorageResult<(Option<LogId<u64>>, StoredMembership<u64, EmptyNode>)> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>> + Send>(&mut self, entries: I) -> StorageResult<Vec<()>> {
        Ok(entries.into_iter().map(|entry| self.apply_entry(entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Registers {
        self.clone()
    }

    async fn get_current_snapshot(&mut self) -> StorageResult<Option<Snapshot<Types>>> {
        Ok(None)
    }

    async fn begin_receiving_snapshot(&mut self) -> StorageResult<Box<Cursor<Vec<u8>>>> {
        Err(no_snapshots())
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, EmptyNode>,
        _: Box<Cursor<Vec<u8>>>,
    ) -> StorageResult<()> {
        Err(no_snapshots())
    }
}

impl RaftSnapshotBuilder<Types> for Registers {
    async fn build_snapshot(&mut self) -> StorageResult<Snapshot<Types>> {
        Err(no_snapshots())
    }
}

fn no_snapshots() -> StorageError<u64> {
    StorageIOError::write_snapshot(None, AnyError::error("this store keeps its whole log")).into()
}
