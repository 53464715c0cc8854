//! The state machine, which openraft rebuilds from the log after a crash. The store's config turns snapshots off.

use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex};

use futures_util::{Stream, TryStreamExt};
use netsplit_testing::prelude::Node;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::{EntryPayload, StoredMembership};

use super::{Command, Types};

#[derive(Clone)]
pub struct Registers {
    node: Node,
    numbers: Arc<Mutex<HashMap<String, Option<i64>>>>,
    applied: Option<LogIdOf<Types>>,
    membership: StoredMembershipOf<Types>,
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

    fn apply_entry(&mut self, entry: EntryOf<Types>) {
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
    type SnapshotData = ();
    type SnapshotBuilder = Registers;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.apply_entry(entry);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Registers {
        self.clone()
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<Types, ()>>> {
        Ok(None)
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, (): ()) -> io::Result<()> {
        Err(no_snapshots())
    }
}

impl RaftSnapshotBuilder<Types> for Registers {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<Types, ()>> {
        Err(no_snapshots())
    }
}

pub fn no_snapshots() -> io::Error {
    io::Error::other("this store keeps its whole log")
}
