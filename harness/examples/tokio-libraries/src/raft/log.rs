//! openraft's log and vote on the simulated disk.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::sync::Arc;

use netsplit_testing::prelude::{Node, NodeError};
use netsplit_testing::runtime::node::journal::Journal;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use super::Types;

#[derive(Serialize, Deserialize)]
enum Change {
    Vote(VoteOf<Types>),
    Commit(Option<LogIdOf<Types>>),
    Append(Vec<EntryOf<Types>>),
    TruncateAfter(Option<LogIdOf<Types>>),
    Purge(LogIdOf<Types>),
}

#[derive(Default)]
struct State {
    vote: Option<VoteOf<Types>>,
    committed: Option<LogIdOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    entries: BTreeMap<u64, EntryOf<Types>>,
}

impl State {
    fn apply(&mut self, change: Change) {
        match change {
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Commit(log_id) => self.committed = log_id,
            Change::Append(entries) => {
                self.entries.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)))
            }
            Change::TruncateAfter(last) => {
                self.entries.retain(|index, _| last.is_some_and(|last| *index <= last.index))
            }
            Change::Purge(log_id) => {
                self.entries.retain(|index, _| *index > log_id.index);
                self.purged = Some(log_id);
            }
        }
    }
}

#[derive(Clone)]
pub struct Log {
    journal: Arc<Journal<Change>>,
    state: Arc<Mutex<State>>,
}

impl Log {
    pub fn open(node: &Node) -> Result<Log, NodeError> {
        let (journal, changes) = Journal::open(&node.disk, "raft")?;

        let mut state = State::default();
        for change in changes {
            state.apply(change);
        }
        Ok(Log { journal: Arc::new(journal), state: Arc::new(Mutex::new(state)) })
    }

    async fn write(&self, change: Change) -> io::Result<()> {
        self.journal.write(&change).await.map_err(io::Error::other)?;
        self.state.lock().await.apply(change);
        Ok(())
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> io::Result<Vec<EntryOf<Types>>> {
        Ok(self.state.lock().await.entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.state.lock().await.vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Log;

    async fn get_log_reader(&mut self) -> Log {
        self.clone()
    }

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let state = self.state.lock().await;
        let last_log_id = state.entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: last_log_id.or(state.purged) })
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        self.write(Change::Vote(*vote)).await
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.write(Change::Commit(committed)).await
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogIdOf<Types>>> {
        Ok(self.state.lock().await.committed)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>> + Send,
    {
        self.write(Change::Append(Vec::from_iter(entries))).await?;
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.write(Change::TruncateAfter(last)).await
    }

    async fn purge(&mut self, log_id: LogIdOf<Types>) -> io::Result<()> {
        self.write(Change::Purge(log_id)).await
    }
}
