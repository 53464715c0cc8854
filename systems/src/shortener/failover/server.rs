//! A node's Redis server and its view of the current primary. The `primary` and `replica` modules implement the two
//! roles.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::store::{LogPosition, Store};
use super::{Reign, Reply, Variant};
use crate::annotations::Role;
use crate::node::disk::DiskError;
use crate::node::journal::Journal;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeError};

/// A node's Redis server. Clones share the same state.
#[derive(Clone)]
pub(super) struct Server {
    pub(super) node_id: Arc<str>,
    pub(super) peers: Vec<Arc<str>>,
    pub(super) majority: usize,
    pub(super) variant: Variant,
    monitor: InvariantMonitor,
    state: Arc<Mutex<State>>,
    /// Notified when log entries become durable, a replica acknowledges entries, or a new epoch begins.
    pub(super) state_changed: Arc<Notify>,
}

pub(super) struct State {
    pub(super) store: Store,
    pub(super) persistent: Memory,
    persistent_journal: Journal<Memory>,
    /// The end of each replica's log, as last reported to the primary.
    pub(super) replicas: BTreeMap<Arc<str>, LogPosition>,
    /// The epoch in which this node's log is known to be a prefix of the primary's log.
    pub(super) matched_epoch: Option<u64>,
    /// A competing primary with a higher epoch. This node, also a primary, does not step down until their logs have
    /// been compared.
    rival: Option<Reign>,
}

/// The state that a node must keep across restarts.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Memory {
    pub(super) reign: Reign,
    /// The highest epoch in which the node has voted.
    voted: u64,
}

impl State {
    /// Durably saves the persistent state. A failure is only logged.
    fn persist(&self) {
        if let Err(error) = self.persistent_journal.rewrite([&self.persistent]) {
            tracing::error!("could not save {:?}, so it will be lost at the next restart: {error}", self.persistent);
        }
    }
}

impl Server {
    /// Loads the node's state from disk. An empty disk means that the cluster has just started.
    pub(super) async fn load(node: &Node, variant: Variant) -> Result<Server, NodeError> {
        let (persistent_journal, saved_states) = Journal::open(&node.disk, "sentinel")?;
        let first_node = node.all_nodes().swap_remove(0);
        let initial_state = Memory { reign: Reign { epoch: 0, primary: first_node, settled: false }, voted: 0 };
        let state = State {
            store: Store::load(&node.disk).await?.with_state_log(StateLog::new(&node.id, &node.board)),
            persistent: saved_states.into_iter().next_back().unwrap_or(initial_state),
            persistent_journal,
            replicas: BTreeMap::new(),
            matched_epoch: None,
            rival: None,
        };
        let server = Server {
            node_id: node.id.clone(),
            peers: node.peers.clone(),
            majority: node.majority(),
            variant,
            monitor: node.board.clone(),
            state: Arc::new(Mutex::new(state)),
            state_changed: Arc::default(),
        };
        server.publish_role();
        Ok(server)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }

    /// Returns the current epoch and its primary, which may be this node.
    pub(super) fn leadership(&self) -> Reign {
        self.state().persistent.reign.clone()
    }

    /// Returns the end of this node's log.
    pub(super) fn log_end(&self) -> LogPosition {
        self.state().store.end()
    }

    /// Returns a reply with the current primary and the end of this node's log.
    pub(super) fn status_reply(&self) -> Reply {
        Reply::At(self.leadership(), self.log_end())
    }

    /// Syncs the current log to disk and returns the position up to which it is durable.
    pub(super) async fn sync_log(&self) -> Result<LogPosition, DiskError> {
        let (journal, end) = {
            let state = self.state();
            (state.store.journal(), state.store.end())
        };
        journal.sync().await?;
        self.state().store.mark_durable(end);
        self.state_changed.notify_waiters();
        Ok(end)
    }

    fn publish_role(&self) {
        let leadership = self.leadership();
        let term = Some(("epoch", leadership.epoch));
        if leadership.primary == self.node_id {
            self.monitor.record_leader(&self.node_id, leadership.epoch);
            self.monitor.report_role(&self.node_id, Role { name: "primary".into(), is_leader: true, term });
        } else {
            self.monitor.record_follower(&self.node_id);
            let name = format!("replica of {}", leadership.primary);
            self.monitor.report_role(&self.node_id, Role { name, is_leader: false, term });
        }
    }
}

/// Methods for epoch changes and elections.
impl Server {
    /// Handles a report of an epoch and its primary. This node follows a higher epoch unless it is a primary that
    /// contests the epoch.
    pub(super) fn observe_leadership(&self, leadership: Reign) {
        let contested = {
            let mut state = self.state();
            let current = &state.persistent.reign;
            // Deliberate bug in `redis-wait-longest`.
            let contested = self.variant.longest_log_wins
                && current.primary == self.node_id
                && leadership.primary != self.node_id
                && current.epoch < leadership.epoch
                && !leadership.settled;
            if contested {
                state.rival = Some(leadership.clone());
            }
            contested
        };
        if !contested {
            self.follow(leadership);
        }
    }

    /// Follows the given primary if its epoch is higher than the current epoch.
    pub(super) fn follow(&self, leadership: Reign) {
        {
            let mut state = self.state();
            if leadership.epoch <= state.persistent.reign.epoch {
                return;
            }
            tracing::info!("recognizes {} as the primary for epoch {}", leadership.primary, leadership.epoch);
            state.persistent.voted = state.persistent.voted.max(leadership.epoch);
            state.persistent.reign = leadership;
            state.persist();
            state.replicas.clear();
            state.rival = None;
        }
        self.publish_role();
        self.state_changed.notify_waiters();
    }

    /// Returns whether this node is contesting another primary.
    pub(super) fn has_rival(&self) -> bool {
        self.state().rival.is_some()
    }

    /// Grants a vote to the first candidate that requests it in an epoch. The vote is saved to disk before this method
    /// returns.
    pub(super) fn vote(&self, epoch: u64) -> bool {
        let mut state = self.state();
        let is_granted = epoch > state.persistent.voted;
        if is_granted {
            state.persistent.voted = epoch;
            state.persist();
        }
        is_granted
    }

    /// Picks a new epoch, votes for this node in it, and returns the epoch.
    pub(super) fn start_election(&self) -> u64 {
        let mut state = self.state();
        let rival_epoch = state.rival.as_ref().map_or(0, |rival| rival.epoch);
        state.persistent.voted = state.persistent.voted.max(rival_epoch) + 1;
        state.persist();
        state.persistent.voted
    }
}
