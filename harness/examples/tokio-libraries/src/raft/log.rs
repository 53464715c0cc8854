//! openraft's log and vote on the simulated disk.

use std::collections::BTreeMap;
use std::ops::RangeBounds;
use std::sync::Arc;

use netsplit_testing::prelude::{Node, NodeError};
use netsplit_testing::runtime::node::journal::Journal;
use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{Entry, LogId, LogState, RaftLogReader, StorageError, StorageIOError, Vote};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use super::Types;

pub type StorageResult<T> = Result<T, StorageError<u64>>;

#[derive(Serialize, Deserialize)]
enum Change {
    Vote(Vote<u64>),
    Commit(Option<LogId<u64>>),
    Append(Vec<Entry<Types>>),
    Truncate(LogId<u64>),
    Purge(LogId<u64>),
}

#[derive(Default)]
struct State {
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
}

impl State {
    fn apply(&mut self, change: Change) {
        match change {
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Commit(log_id) => self.committed = log_id,
            Change::Append(entries) => {
                self.entries.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)))
            }
            Change::Truncate(log_id) => self.entries.retain(|index, _| *index < log_id.index),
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

    async fn write(&self, change: Change) -> StorageResult<()> {
        self.journal.write(&change).await.map_err(|error| StorageIOError::write(&error))?;
        self.state.lock().await.apply(change);
        Ok(())
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> StorageResult<Vec<Entry<Types>>> {
        Ok(self.state.lock().await.entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Log;

    async fn get_log_reader(&mut self) -> Log {
        self.clone()
    }

    async fn get_log_state(&mut self) -> StorageResult<LogState<Types>> {
        let state = self.state.lock().await;
        let last_log_id = state.entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: last_log_id.or(state.purged) })
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> StorageResult<()> {
        self.write(Change::Vote(*vote)).await
    }

    async fn read_vote(&mut self) -> StorageResult<Option<Vote<u64>>> {
        Ok(self.state.lock().await.vote)
    }

    async fn save_committed(&mut self, committed: Option<LogId<u64>>) -> StorageResult<()> {
        self.write(Change::Commit(committed)).await
    }

    async fn read_committed(&mut self) -> StorageResult<Option<LogId<u64>>> {
        Ok(self.state.lock().await.committed)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> StorageResult<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        self.write(Change::Append(Vec::from_iter(entries))).await?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId<u64>) -> StorageResult<()> {
        self.write(Change::Truncate(log_id)).await
    }

    async fn purge(&mut self, log_id: LogId<u64>) -> StorageResult<()> {
        self.write(Change::Purge(log_id)).await
    }
}
